using System.Runtime.InteropServices;

namespace KvStore.Redis.Commands.HyperLogLogs;

/// <summary>
/// Redis's run-length encoding of a HyperLogLog's registers. <c>00llllll</c> is up to 64 zeros, <c>01llllll llllllll</c> up to
/// 16,384 zeros, and <c>1vvvvvll</c> up to 4 registers with a value up to 32. Each length and value is stored minus one.
/// One owner; not thread-safe.
/// <para>Invariant: the runs cover exactly all registers.</para>
/// </summary>
internal sealed class SparseRegisters
{
    /// <summary>The registers of an empty HyperLogLog.</summary>
    public static ReadOnlySpan<byte> Empty => [0x7f, 0xff];

    private const int MaxValue = 32, MaxValueRun = 4, MaxShortZeroRun = 64;

    /// <summary>The number of runs around a change that are joined if possible. Redis's number gives the same bytes.</summary>
    private const int RunsToJoin = 5;

    private readonly List<byte> _bytes;

    private SparseRegisters(ReadOnlySpan<byte> bytes) => _bytes = [.. bytes];

    public ReadOnlySpan<byte> Bytes => CollectionsMarshal.AsSpan(_bytes);

    /// <summary>Copies encoded registers. Returns null if they are damaged.</summary>
    public static SparseRegisters? Read(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        var covered = 0;
        while (covered < HyperLogLog.Registers && at < bytes.Length && at + SizeOf(bytes[at]) <= bytes.Length)
            covered += Next(bytes, ref at).Length;
        return covered == HyperLogLog.Registers && at == bytes.Length ? new SparseRegisters(bytes) : null;
    }

    /// <summary>Raises each of the given registers to the value that it has here.</summary>
    public void MergeInto(Span<byte> registers)
    {
        for (int at = 0, first = 0; at < _bytes.Count;)
        {
            var (value, length) = Next(Bytes, ref at);
            for (var i = first; value > 0 && i < first + length; i++) registers[i] = Math.Max(registers[i], (byte)value);
            first += length;
        }
    }

    /// <summary>
    /// Raises a register to a value, and returns whether it was lower. Returns null, and changes nothing, if the value is too
    /// large for this encoding or the encoding would grow beyond <paramref name="maxBytes"/>.
    /// </summary>
    public bool? Raise(int register, int value, int maxBytes)
    {
        if (value > MaxValue) return null;
        var bytes = Bytes;
        var previous = 0;
        var start = 0;
        var end = 0;
        var first = 0;
        var run = Next(bytes, ref end);
        while (first + run.Length <= register)
        {
            previous = start;
            start = end;
            first += run.Length;
            run = Next(bytes, ref end);
        }
        if (run.Value >= value) return false;
        Span<byte> split = stackalloc byte[5];
        var size = Write(split, run.Value, register - first);
        size += Write(split[size..], value, 1);
        size += Write(split[size..], run.Value, first + run.Length - 1 - register);
        if (size > end - start && _bytes.Count + size - (end - start) > maxBytes) return null;
        _bytes.RemoveRange(start, end - start);
        _bytes.InsertRange(start, split[..size]);
        Join(previous);
        return true;
    }

    private void Join(int at)
    {
        for (var step = 0; step < RunsToJoin && at < _bytes.Count; step++)
        {
            var second = at;
            var run = Next(Bytes, ref second);
            var end = second;
            if (run.Value > 0 && second < _bytes.Count && Next(Bytes, ref end) is var next && next.Value == run.Value
                && run.Length + next.Length <= MaxValueRun)
            {
                Write(CollectionsMarshal.AsSpan(_bytes)[at..], run.Value, run.Length + next.Length);
                _bytes.RemoveAt(second);
            }
            else at = second;
        }
    }

    private static int SizeOf(byte first) => first >> 6 == 1 ? 2 : 1;

    private static (int Value, int Length) Next(ReadOnlySpan<byte> bytes, ref int at) => bytes[at++] switch
    {
        >= 0x80 and var code => ((code >> 2 & 0x1f) + 1, (code & 3) + 1),
        >= 0x40 and var code => (0, ((code & 0x3f) << 8 | bytes[at++]) + 1),
        var code => (0, code + 1),
    };

    /// <summary>Encodes a run, which may be empty, and returns its size.</summary>
    private static int Write(Span<byte> bytes, int value, int length)
    {
        if (length == 0) return 0;
        if (value > 0) bytes[0] = (byte)(0x80 | (value - 1) << 2 | (length - 1));
        else if (length <= MaxShortZeroRun) bytes[0] = (byte)(length - 1);
        else
        {
            bytes[0] = (byte)(0x40 | (length - 1) >> 8);
            bytes[1] = (byte)(length - 1);
        }
        return SizeOf(bytes[0]);
    }
}

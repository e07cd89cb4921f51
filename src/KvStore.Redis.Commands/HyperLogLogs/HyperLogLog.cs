using System.Numerics;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.HyperLogLogs;

/// <summary>
/// A command's working copy of a HyperLogLog, which is a string in Redis's format:
/// <c>"HYLL" | encoding (1) | unused (3) | cached count (8) | registers</c>. The cached count is never used here, because
/// storing it would make PFCOUNT a write. A change marks it as stale for Redis. One owner; not thread-safe.
/// </summary>
internal sealed class HyperLogLog
{
    public const int Registers = 1 << IndexBits;

    /// <summary>The highest value of a register: the position of the first set bit in the rest of a hash.</summary>
    public const int MaxRank = 64 - IndexBits + 1;

    private const int IndexBits = 14, HeaderBytes = 16, EncodingAt = 4;

    /// <summary>Redis's default for hll-sparse-max-bytes.</summary>
    private const int MaxSparseBytes = 3000;

    /// <summary>The cost of a pass over all registers, in steps.</summary>
    private const int PassSteps = Registers / 4;

    private const byte Dense = 0, Sparse = 1, StaleCount = 0x80;

    private static readonly Reply.Error NotOne = new("WRONGTYPE", "Key is not a valid HyperLogLog string value.");
    private static readonly Reply.Error Damaged = new("INVALIDOBJ", "Corrupted HLL object detected");

    private readonly byte[] _header;
    private readonly WorkBudget _work;
    private SparseRegisters? _sparse;
    private byte[] _dense = [];

    /// <summary>Copies a key's HyperLogLog, or creates an empty one if the key does not exist.</summary>
    /// <exception cref="RefusedException">The key holds something else.</exception>
    public HyperLogLog(KeyValue current, WorkBudget work)
    {
        if (current.Exists && current.Type != ObjectType.Bytes) throw new RefusedException(CommandErrors.WrongType);
        ReadOnlySpan<byte> bytes =
            current.Exists ? current.Bytes.Span : [.. "HYLL"u8, Sparse, .. new byte[11], .. SparseRegisters.Empty];
        if (bytes.Length < HeaderBytes || !bytes.StartsWith("HYLL"u8) || bytes[EncodingAt] > Sparse
            || (bytes[EncodingAt] == Dense && bytes.Length != HeaderBytes + DenseRegisters.Bytes))
            throw new RefusedException(NotOne);
        _header = bytes[..HeaderBytes].ToArray();
        _work = work;
        if (bytes[EncodingAt] == Dense) _dense = bytes[HeaderBytes..].ToArray();
        else _sparse = SparseRegisters.Read(bytes[HeaderBytes..]) ?? throw new RefusedException(Damaged);
        work.Spend(WorkBudget.Search, bytes.Length);
    }

    public bool IsDense => _sparse is null;

    /// <summary>Adds an element, and returns whether a register changed.</summary>
    public bool Add(ReadOnlySpan<byte> element)
    {
        _work.Spend(WorkBudget.Pass, element.Length);
        var hash = MurmurHash.Of(element);
        return Raise((int)(hash % Registers), Math.Min(BitOperations.TrailingZeroCount(hash >> IndexBits) + 1, MaxRank));
    }

    /// <summary>Raises each of the given registers to the value that it has here.</summary>
    public void MergeInto(Span<byte> registers)
    {
        _work.Spend(PassSteps);
        if (_sparse is null) DenseRegisters.MergeInto(_dense, registers);
        else _sparse.MergeInto(registers);
    }

    /// <summary>Raises each register here to the given value.</summary>
    public void MergeFrom(ReadOnlySpan<byte> registers)
    {
        var own = new byte[Registers];
        MergeInto(own);
        for (var i = 0; i < Registers; i++)
        {
            if (registers[i] > own[i]) Raise(i, registers[i]);
        }
    }

    public void MakeDense()
    {
        if (_sparse is null) return;
        var registers = new byte[Registers];
        MergeInto(registers);
        _sparse = null;
        _dense = new byte[DenseRegisters.Bytes];
        _header[EncodingAt] = Dense;
        MergeFrom(registers);
    }

    /// <summary>Returns the string to store.</summary>
    public byte[] Encode()
    {
        _header[^1] |= StaleCount;
        return [.. _header, .. _sparse is null ? _dense : _sparse.Bytes];
    }

    private bool Raise(int register, int value)
    {
        if (_sparse is not null)
        {
            _work.Spend(_sparse.Bytes.Length / 8);
            if (_sparse.Raise(register, value, MaxSparseBytes - HeaderBytes) is { } isRaised) return isRaised;
            MakeDense();
        }
        return DenseRegisters.Raise(_dense, register, value);
    }
}

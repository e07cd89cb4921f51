namespace KvStore.Redis.Commands.HyperLogLogs;

/// <summary>Redis's dense encoding of a HyperLogLog's registers: six bits each, starting at the least significant bit.</summary>
internal static class DenseRegisters
{
    public const int Bytes = HyperLogLog.Registers * Width / 8;

    private const int Width = 6, Mask = (1 << Width) - 1;

    /// <summary>Raises each of the given registers to the value that it has in <paramref name="bytes"/>.</summary>
    public static void MergeInto(ReadOnlySpan<byte> bytes, Span<byte> registers)
    {
        for (var i = 0; i < registers.Length; i++) registers[i] = Math.Max(registers[i], (byte)Get(bytes, i));
    }

    /// <summary>Raises a register to a value, and returns whether it was lower.</summary>
    public static bool Raise(Span<byte> bytes, int register, int value)
    {
        var before = Get(bytes, register);
        if (before >= value) return false;
        var (at, shift) = Math.DivRem(register * Width, 8);
        var flipped = (before ^ value) << shift;
        bytes[at] ^= (byte)flipped;
        if (shift + Width > 8) bytes[at + 1] ^= (byte)(flipped >> 8);
        return true;
    }

    private static int Get(ReadOnlySpan<byte> bytes, int register)
    {
        var (at, shift) = Math.DivRem(register * Width, 8);
        return (bytes[at] | (shift + Width > 8 ? bytes[at + 1] << 8 : 0)) >> shift & Mask;
    }
}

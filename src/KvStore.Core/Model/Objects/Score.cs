using System.Buffers.Binary;

namespace KvStore.Core.Objects;

/// <summary>The value of a sorted set's member: a floating-point number that is not NaN.</summary>
internal static class Score
{
    public const int Size = sizeof(double);

    public static double Read(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadDoubleLittleEndian(value);

    public static byte[] Write(double score)
    {
        var value = new byte[Size];
        BinaryPrimitives.WriteDoubleLittleEndian(value, score);
        return value;
    }

    /// <summary>Returns a key that sorts by score, then by name. Positive and negative zero are equal.</summary>
    internal static byte[] Key(double score, ReadOnlySpan<byte> name)
    {
        var key = new byte[Size + name.Length];
        var bits = score == 0 ? 0 : BitConverter.DoubleToInt64Bits(score);
        BinaryPrimitives.WriteInt64BigEndian(key, bits < 0 ? ~bits : bits | long.MinValue);
        name.CopyTo(key.AsSpan(Size));
        return key;
    }
}

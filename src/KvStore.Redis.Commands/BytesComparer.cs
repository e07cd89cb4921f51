namespace KvStore.Redis.Commands;

/// <summary>Compares byte strings by content.</summary>
internal sealed class BytesComparer : IEqualityComparer<ReadOnlyMemory<byte>>
{
    public static readonly BytesComparer Instance = new();

    internal static readonly Comparer<ReadOnlyMemory<byte>> Order = Comparer<ReadOnlyMemory<byte>>.Create(
        static (a, b) => a.Span.SequenceCompareTo(b.Span));

    public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

    public int GetHashCode(ReadOnlyMemory<byte> obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj.Span);
        return hash.ToHashCode();
    }
}

namespace KvStore.Core.Rows;

/// <summary>Compares row keys as unsigned bytes.</summary>
internal sealed class KeyOrder : IComparer<byte[]>, IEqualityComparer<byte[]>
{
    public static readonly KeyOrder Instance = new();

    public static byte[] Min(byte[] a, byte[] b) => Instance.Compare(a, b) <= 0 ? a : b;

    public static byte[] Max(byte[] a, byte[] b) => Instance.Compare(a, b) >= 0 ? a : b;

    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(byte[] obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj);
        return hash.ToHashCode();
    }
}

namespace KvStore.Storage.Retention;

/// <summary>Consecutive bytes of an image that has replaced a key range.</summary>
/// <param name="Begin">The range's first key.</param>
/// <param name="End">The key after the range.</param>
/// <param name="ImageLength">The length of the whole image.</param>
/// <param name="Offset">The place of the bytes in the image.</param>
/// <param name="Bytes">Never empty.</param>
internal sealed record ImagePart(byte[] Begin, byte[] End, long ImageLength, long Offset, ReadOnlyMemory<byte> Bytes)
{
    internal long NextOffset => Offset + Bytes.Length;

    internal bool IsLast => NextOffset == ImageLength;
}

using KvStore.Storage.Format;
using KvStore.Storage.Images;

namespace KvStore.Storage.Retention;

/// <summary>
/// A kept image that a reader is copying. It has no open file between calls, so it needs no disposal. Not thread-safe.
/// <para>Invariant: a table's last byte is served only after all its checksums have matched. Otherwise a backup would store a
/// damaged image, and only a restore would notice.</para>
/// <para>It depends on what the disk returns, so it is not asserted. <c>ImageRetentionSpec</c> checks it.</para>
/// </summary>
internal sealed class OpenImage(ulong notice, UserKeyRange range, ImageStream stream)
{
    /// <summary>The last number of the image's skip record.</summary>
    internal ulong Notice => notice;

    /// <summary>Returns null if the offset is not within the image.</summary>
    /// <exception cref="CorruptionException">A table is damaged.</exception>
    internal ImagePart? Read(long offset, long maxBytes)
    {
        if (offset < 0 || offset >= stream.Length)
            return null;
        using (stream)
        {
            var bytes = new byte[Math.Min(maxBytes, stream.Length - offset)];
            stream.Read(offset, bytes);
            stream.VerifyTablesEndingIn(offset, bytes.Length);
            return new ImagePart(range.Begin, range.End, stream.Length, offset, bytes);
        }
    }
}

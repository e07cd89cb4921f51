namespace KvStore.Node.Memory;

/// <summary>
/// The bytes per key to reserve for a reply whose size is not known yet. It rises at once and falls slowly. A low estimate costs
/// only a repeated read, so concurrent updates may be lost.
/// </summary>
/// <param name="decay">Each smaller reply lowers it by this fraction.</param>
internal sealed class ReplyEstimate(int decay)
{
    public const int InitialBytes = 1024 * 1024;

    private long _bytes = InitialBytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public void Observe(long bytes)
    {
        var known = Bytes;
        if (Math.Max(bytes, known - (known / decay)) is var next && next != known) Volatile.Write(ref _bytes, next);
    }
}

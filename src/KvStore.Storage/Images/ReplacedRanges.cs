using KvStore.Storage.Format;

namespace KvStore.Storage.Images;

/// <summary>A snapshot was read in a key range that has been replaced since. Nothing is damaged.</summary>
internal sealed class RangeReplacedException()
    : StorageException("The key range was replaced after the snapshot was taken. Nothing was changed; take a new snapshot.");

/// <summary>
/// The ranges that were replaced after some moment. A snapshot holds the history from its creation, because a replacement
/// removes what the snapshot would read, and adds entries with any sequence numbers. One thread at a time changes it; any thread
/// may read.
/// </summary>
internal sealed class ReplacedRanges
{
    private volatile Replacement? _next;

    /// <summary>Returns the history that begins after this replacement.</summary>
    internal ReplacedRanges Append(UserKeyRange range)
    {
        var replacement = new Replacement(range, new ReplacedRanges());
        _next = replacement;
        return replacement.Later;
    }

    /// <summary>Takes back the last <see cref="Append"/>, because the replacement has changed nothing.</summary>
    internal void Revoke() => _next = null;

    internal void ThrowIfReplaced(ReadOnlySpan<byte> key)
    {
        for (Replacement? one = _next; one is not null; one = one.Later._next)
        {
            if (one.Range.Contains(key))
                throw new RangeReplacedException();
        }
    }

    /// <param name="lower">The first key of a read; null if it has no limit.</param>
    /// <param name="upper">The key before which it ends; null if it has no limit.</param>
    internal void ThrowIfReplaced(byte[]? lower, byte[]? upper)
    {
        for (Replacement? one = _next; one is not null; one = one.Later._next)
        {
            if (one.Range.Intersects(lower ?? [], upper ?? one.Range.End))
                throw new RangeReplacedException();
        }
    }

    private sealed record Replacement(UserKeyRange Range, ReplacedRanges Later);
}

using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Leaders;

/// <summary>
/// The keys of a partition that recently had concurrent versions. One version may be the last change of a failed leader, which
/// its successor did not see. A cached reply therefore proves that a command took effect only if the command began after the last
/// conflict of its keys. Owned by one replica.
/// <para>Keys hash into a fixed table, so false positives are possible. They make a retried command's outcome unknown.</para>
/// </summary>
internal sealed class RecentConflicts
{
    private const int SlotCount = 256;

    private TimeSpan[]? _until;

    public void Add(BucketKey key, TimeSpan now) => (_until ??= new TimeSpan[SlotCount])[SlotOf(key)] = now + ReplyCache.KeepFor;

    /// <summary>Returns the time since the key's last conflict; null if that is older than any cached reply.</summary>
    public TimeSpan? AgeOf(BucketKey key, TimeSpan now) =>
        _until?[SlotOf(key)] is { } until && now < until ? now - (until - ReplyCache.KeepFor) : null;

    private static int SlotOf(BucketKey key) => (int)(StableHash.Of(key.Key.Span) % SlotCount);
}

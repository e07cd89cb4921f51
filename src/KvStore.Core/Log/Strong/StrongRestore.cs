using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Strong;

/// <summary>
/// Writes keys from a backup or a file into a strong bucket. Each keeps its version, unless the key has a higher one.
/// </summary>
internal sealed class StrongRestore(BucketName bucket, RestoreBatch restore)
    : StrongFunction(bucket, [.. restore.Keys.Select(key => key.Key)])
{
    public override bool IsRead => false;

    protected override long MaxWrittenBytes => RestoreBatch.MaxBytes;

    protected override StrongDecision Decide(
        BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation)
    {
        var outcomes = new byte[keys.Count];
        if (restore.RaisesFloor)
        {
            batch.Keys.In(Bucket)!.RaiseRestoreFloor(restore.Keys[0].Version);
            return StrongDecision.Of(outcomes);
        }
        for (var i = 0; i < outcomes.Length; i++)
        {
            var found = keys[i].Value;
            var next = Math.Max(found.Version, PartitionFloorOf(batch, found)) + 1;
            outcomes[i] = (byte)Restore(restore.Keys[i], found, next, batch.Time.ExpiryTime, ref changes[i]);
        }
        return StrongDecision.Of(outcomes);
    }

    private RestoreOutcome Restore(RestoredKey key, in StrongValue found, ulong next, long time, ref StrongValue? change)
    {
        if (RestoreBatch.Latest(key, time) is not { } value)
        {
            // An expiry is a change, and has a version of its own.
            var last = key.Version + (ulong)key.Values.Length;
            if (!found.Exists && last >= next) change = new StrongValue(last, Exists: false);
            return RestoreOutcome.Gone;
        }
        var version = Math.Max(next, key.Version);
        if (key.Part is not null && !key.IsWhole) return RestorePart(key, found, version, ref change);
        var restored = new StrongValue(version, Exists: true, value.Bytes, value.ExpiresAt) { Members = key.Part?.Members };
        if (found.Version >= key.Version && IsSame(found, restored)) return RestoreOutcome.Restored;
        var outcome = restore.OutcomeOf(hasOwn: found.Exists);
        if (outcome != RestoreOutcome.Kept) change = restored;
        return outcome;
    }

    /// <summary>All parts of an object are one change, so that it ends with the version that it had.</summary>
    private RestoreOutcome RestorePart(RestoredKey key, in StrongValue found, ulong version, ref StrongValue? change)
    {
        var before = new KeyContent(
            found.Exists, default, found.ExpiresAt) { Members = found.Members, RestoreMark = found.RestoreMark };
        KeyContent? after = null;
        var outcome = restore.WritePart(key, before, ref after);
        var continues = found.Exists && key.Part!.IsSourceOf(found.RestoreMark) && found.Version == key.Version
            && (!key.Part.IsFirst || !restore.Replaces);
        if (after is { } content)
            change = new StrongValue(continues ? found.Version : version, Exists: true, ExpiresAt: content.ExpiresAt)
            {
                Members = content.Members,
                RestoreMark = content.RestoreMark,
            };
        return outcome;
    }

    private static bool IsSame(in StrongValue a, in StrongValue b) =>
        (a.Exists, a.Type, a.ExpiresAt, a.Size) == (b.Exists, b.Type, b.ExpiresAt, b.Size)
            && a.Bytes.Span.SequenceEqual(b.Bytes.Span)
        && (a.Members is null || MembersCodec.Encode(a.Members).AsSpan().SequenceEqual(MembersCodec.Encode(b.Members!)));
}

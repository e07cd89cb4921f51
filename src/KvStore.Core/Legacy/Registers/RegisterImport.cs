using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;

namespace KvStore.Core.Registers;

/// <summary>
/// Writes the final values of registers into a partition's log, with their versions, tombstones and recent replies.
/// <para>Invariant: a key is imported at most once. It is skipped if it has a record or is behind the cursor, and no tombstone is
/// removed until the cursor has reached the end.</para>
/// </summary>
/// <param name="bucket">The bucket that the registers were read from.</param>
/// <param name="values">The values, by key.</param>
/// <param name="versionFloor">The highest version that the acceptors have removed.</param>
internal sealed class RegisterImport(BucketDefinition bucket, IReadOnlyDictionary<Key, RegisterValue> values, ulong versionFloor)
    : IRowFunction
{
    /// <summary>The cursors before and after the values if they are a page; null for single keys.</summary>
    public (ImportCursor From, ImportCursor To)? Page { get; init; }

    public bool IsRead => true;

    public LogResult Run(BatchContext batch, in CallIdentity call)
    {
        if (batch.Keys.In(bucket.Name) is not { } keys || keys.Rows.Bucket.CreatedAt != bucket.CreatedAt)
            return LogResult.NotDone(CommandFailure.StaleRing);
        var cursor = keys.Imported;
        if (cursor.IsDone) return LogResult.Done();
        batch.Keys.RaiseFloor(versionFloor);
        foreach (var (name, value) in values.Where(register => !cursor.Covers(register.Key)))
        {
            batch.Keys.RaiseFloor(value.Floor);
            var key = keys[name];
            if (key.HasRecord || (value.IsBlank && Page is not null)) continue;
            key.Set(ValueOf(value), RepliesOf(value, batch.Time.WallMilliseconds));
            batch.Charge(key.Value.Size);
        }
        if (Page is var (from, to) && from == cursor) to.Write(batch.Rows, keys.Rows);
        return LogResult.Done();
    }

    public static StrongCopy CopyOf(RegisterValue value) => StrongCopy.Of(ValueOf(value), value.History?.ChangedAt ?? 0);

    internal static StrongValue ValueOf(RegisterValue value) => PackedMembers.Of(value.Type, value.Data) is { } packed
        ? new StrongValue(value.Version, Exists: true, ExpiresAt: value.ExpiresAt) { Members = packed.Members }
        : new StrongValue(value.Version, value.Data is not null, value.Data ?? default, value.ExpiresAt);

    private static RecentReplies RepliesOf(RegisterValue value, long wall) => new()
    {
        Entries = [.. value.Recent.Select(recent => new RecordedReply(recent.Id, recent.Version, recent.Answer, RowTime: 0))],
        Settled = [.. value.History?.Settled ?? []],
        ChangedAt = value.History?.ChangedAt ?? wall,
        EvictedVersion = value.History?.EvictedVersion
            ?? (value.Recent.Length < RegisterValue.MaxRecent ? 0 : value.Recent[0].Version - 1),
        EvictedUnsettledVersion = value.History?.EvictedUnsettledVersion ?? 0,
    };
}

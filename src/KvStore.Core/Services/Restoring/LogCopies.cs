using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.Strong;

namespace KvStore.Core.Restoring;

/// <summary>
/// Reads one strong bucket from the copies of a partition's log in a backup. Nothing is merged: the most advanced complete copy
/// has every chosen batch, except perhaps the one in the open slot. Not thread-safe.
/// </summary>
internal sealed class LogCopies
{
    private readonly BucketRows _bucket;
    private readonly RowDraft _rows;
    private readonly Dictionary<Key, ReservedValue> _committed = [];

    /// <param name="bucket">The bucket.</param>
    /// <param name="rows">The rows of the copy that <see cref="Choose"/> returned.</param>
    /// <param name="open">The batch in its open slot, or null.</param>
    public LogCopies(BucketDefinition bucket, IRowReader rows, LogBatch? open)
    {
        _bucket = new BucketRows(bucket);
        _rows = new RowDraft(rows);
        foreach (var write in open?.Writes ?? []) _rows.Apply(write);
    }

    /// <summary>The partition's rows, after the open batch.</summary>
    public IRowReader Rows => _rows;

    /// <summary>
    /// Returns the index of the copy whose rows count, and of the one whose open batch follows them, or -1 for none. An
    /// acknowledged write may be in the open slot of only one copy, and the next leader would choose the batch with the highest
    /// ballot.
    /// </summary>
    public static (int Rows, int Open) Choose(IReadOnlyList<LogState?> states)
    {
        var logs = states.Index().Where(copy => copy.Item is not null).Select(copy => (copy.Index, State: copy.Item!)).ToList();
        if (!logs.Exists(log => log.State.IsComplete)) return (-1, -1);
        var best = logs.Where(log => log.State.IsComplete).MaxBy(log => (log.State.Since, log.State.Applied.Slot));
        var open = logs.Where(log => (log.State.Since, log.State.Applied) == (best.State.Since, best.State.Applied))
            .MaxBy(log => log.State.Accepted);
        return (best.Index, open.State.Accepted.IsNone ? -1 : open.Index);
    }

    public List<StrongReservation> Reservations() => StrongReservation.In(_rows)
        .FindAll(held => held.Key.Bucket == _bucket.Bucket.Name && held.BucketEpoch == _bucket.Bucket.CreatedAt);

    /// <summary>Makes <see cref="Keys"/> return the results of a reservation.</summary>
    public void Commit(List<ReservedValue> results)
    {
        foreach (var result in results) _committed[result.Key] = result;
    }

    /// <summary>Enumerates the selected keys, including deleted ones for their versions. Large objects come in parts.</summary>
    public IEnumerable<RestoredKey> Keys(Func<Key, bool> takes, long wallMilliseconds, Action<long>? onExpired = null)
    {
        foreach (var (name, (value, replies)) in Records(takes))
        {
            if (value.Version == 0) continue;
            var key = new RestoredKey(name, [new RestoredValue(value.Bytes, value.ExpiresAt)], value.Version);
            if (!value.Exists) yield return key with { Values = [] };
            else if (value.IsExpiredAt(wallMilliseconds))
            {
                onExpired?.Invoke(value.EndsAt);
                yield return key with { Values = [], Version = value.Version + 1 };
            }
            else if (value.Members is not { } members) yield return key;
            else
            {
                var living = members.Cells.All(members.Type).Where(cell => !cell.ToMember().IsExpiredAt(wallMilliseconds));
                foreach (var part in RestoredPart.Split(key, members.Type, SourceOf(value, replies), value.RestoreMark, living))
                    yield return part;
            }
        }
    }

    /// <summary>Enumerates the sorted rows, with their sort keys.</summary>
    public IEnumerable<(Key PartitionKey, Row Row)> SortedRows()
    {
        foreach (var row in _rows.Scan(_bucket.SortedRows))
        {
            var (partitionKey, sortKey) = _bucket.ReadSorted(row.Key);
            yield return (partitionKey, row with { Key = sortKey });
        }
    }

    private IEnumerable<(Key Name, StrongRecord Record)> Records(Func<Key, bool> takes)
    {
        var pages = new RowPages(_rows, _bucket);
        foreach (var row in _rows.Scan(_bucket.Records()))
        {
            var name = _bucket.ReadOrdered(row.Key).Key;
            if (takes(name) && !_committed.ContainsKey(name)) yield return (name, Decode(name, row.Value));
        }
        foreach (var (name, result) in _committed.Where(entry => takes(entry.Key)))
        {
            var record = Find(name);
            var before = result.Source is { } source ? Find(source) : record;
            yield return (name, record with { Value = result.ApplyTo(before.Value) });
        }

        StrongRecord Find(Key key) =>
            _rows.TryGet(_bucket.Record(key), out var stored) ? Decode(key, stored) : new(default, new RecentReplies());

        StrongRecord Decode(Key key, ReadOnlyMemory<byte> bytes)
        {
            var record = StrongRecord.Decode(bytes, cells => cells.On(pages, new BucketKey(_bucket.Bucket.Name, key)));
            return record with { Value = record.Value.WithString(_rows, _bucket, key) };
        }
    }

    /// <summary>Differs between the states of an object, so that parts from two backups are not taken for one object.</summary>
    private static ulong SourceOf(StrongValue value, RecentReplies replies) =>
        Causality.Mix64.Fold(value.Version, (ulong)replies.ChangedAt);
}

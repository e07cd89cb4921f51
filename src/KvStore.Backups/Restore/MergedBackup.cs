using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;
using KvStore.Core.Rows;
using KvStore.Core.Transactions;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.Redis.Commands;
using KvStore.Upgrade.Registers;
using KvStore.Upgrade.Rings;

namespace KvStore.Backups.Restore;

/// <summary>
/// Merges the copies in a backup into one key sequence per part. It holds only a few records and pages of each copy in memory.
/// Not thread-safe.
/// </summary>
internal sealed class MergedBackup(SavedCluster saved, RestoreSelection selection, long wallMilliseconds) : IDisposable
{
    private readonly CopyReader[] _copies = [.. saved.Manifest.Copies.Select(copy => new CopyReader(saved, copy))];
    private readonly Ring _ring = saved.Manifest.Ring;
    private readonly HashSet<(CopyReader, BackupPart)> _passedOver = [];
    private readonly Dictionary<BackupPart, NodeId> _sufficient = [];

    /// <summary>The number of keys read so far that had a value at the backup's time, and have expired since.</summary>
    public long Expired { get; private set; }

    /// <summary>The reserved buckets of which keys were left out. Clients of release 0.2.0 could write such keys.</summary>
    public SortedSet<BucketName> WithForeignKeys { get; } = [];

    public void PassOver(CopyReader copy, BackupPart part) => _passedOver.Add((copy, part));

    /// <summary>From now on, reads a part from one copy, with which all others have been found to agree.</summary>
    public void ReadOnlyFrom(NodeId node, BackupPart part) => _sufficient[part] = node;

    /// <summary>Returns the selected keys of a part, and the merge that tells how many copies of it there are.</summary>
    /// <exception cref="DamagedCopyException">A copy is corrupt. Also thrown during enumeration.</exception>
    public (CopyMerge Merge, IEnumerable<RestoredKey> Keys) Read(BackupPart part)
    {
        var (merge, keys) = ReadMerged(part);
        keys = keys.Where(static key => !StagingKeys.Contains(key.Key.Span));
        return (merge, selection.DropsExpiry ? keys.Select(key => ExpiryRemoval.Apply(key, wallMilliseconds)) : keys);
    }

    /// <summary>Whether any copy of an available bucket's part has an unfinished collection. Cheaper than a merge.</summary>
    /// <exception cref="DamagedCopyException">A copy is corrupt.</exception>
    public bool HasUnfinishedCopy(BackupPart part) => CopiesOf(part).SelectMany(copy => copy.States(part, selection.Takes))
        .Any(static state => ObjectView.HeadOf(state.Held) is { } head && RestoredPart.IsUnfinished(head.Request));

    /// <summary>Returns the sorted rows of a part. They belong to the bucket as a whole, and to no selected key.</summary>
    /// <exception cref="DamagedCopyException">A copy is corrupt. Also thrown during enumeration.</exception>
    public IEnumerable<(Key PartitionKey, Row Row)> SortedRows(BackupPart part)
    {
        if (!part.Bucket.IsStrong || !selection.TakesEveryKey) return [];
        var copies = CopiesOf(part);
        return LogOf(part, copies, Array.ConvertAll(copies, copy => copy.LogStateOf(part.Partition))) is var (source, log)
            ? source.Guarded(log.SortedRows())
            : [];
    }

    /// <summary>Returns something of the DynamoDB tables in a part.</summary>
    /// <exception cref="DamagedCopyException">A copy is corrupt. Also thrown during enumeration.</exception>
    public IEnumerable<T> TableRows<T>(BackupPart part, Func<SavedRows, IEnumerable<T>> read)
    {
        var copies = CopiesOf(part);
        return LogOf(part, copies, Array.ConvertAll(copies, copy => copy.LogStateOf(part.Partition))) is var (source, log)
            ? source.Guarded(read(new SavedRows(log.Rows, new BucketRows(part.Bucket))))
            : [];
    }

    public void Dispose()
    {
        foreach (var copy in _copies) copy.Dispose();
    }

    private (CopyMerge Merge, IEnumerable<RestoredKey> Keys) ReadMerged(BackupPart part)
    {
        var copies = CopiesOf(part);
        var described = Array.ConvertAll(copies, copy => copy.Describe(part.Partition));
        var merge = new CopyMerge(part.Bucket, PreferenceListOf(part, part.Bucket.Quorum.N), described, wallMilliseconds)
        {
            OnExpired = CountExpired,
        };
        if (part.Bucket.IsStrong) return ReadStrong(part, copies, described, merge);
        var committed = ReadableCopiesOf(part).SelectMany(copy => copy.Describe(part.Partition).Parts)
            .Where(held => held.Bucket == part.Bucket.Name && held.IsValidIn(part.Bucket)).DistinctBy(held => held.Stamp)
            .Where(held => Commits(part, held.Name, held.Stamp)).ToList();
        var keys = SortedCopies.Align(copies.Zip(described, StatesOf)).SelectMany(one => merge.Merge(one.Key, one.Held));
        return (merge, keys.Where(MayRestore));

        IEnumerable<(Key Key, SiblingSet Held)> StatesOf(CopyReader copy, PartitionCopy description)
        {
            var stored = copy.States(part, selection.Takes);
            if (committed.Count == 0) return stored;
            return copy.Guarded(CommittedResults.MergeInto(description, stored, committed, selection.Takes, StateOf));

            SiblingSet StateOf(Key key) => copy.States(part, key.Equals).FirstOrDefault().Held ?? SiblingSet.Empty;
        }

        bool MayRestore(RestoredKey key)
        {
            if (InternalRecords.MayRestore(part.Bucket.Name, key)) return true;
            WithForeignKeys.Add(part.Bucket.Name);
            return false;
        }
    }

    private static (CopyReader Source, LogCopies Log)? LogOf(BackupPart part, CopyReader[] copies, LogState?[] states)
    {
        var (best, open) = LogCopies.Choose(states);
        if (best < 0) return null;
        var batch = open < 0 ? null : copies[open].BatchOf(part.Partition, states[open]!.Applied.Slot + 1);
        return (copies[best], copies[best].RowsOf(part, batch));
    }

    private void CountExpired(long expiresAt)
    {
        if (expiresAt > saved.Time.ToUnixTimeMilliseconds()) Expired++;
    }

    private CopyReader[] CopiesOf(BackupPart part) =>
        Array.FindAll(ReadableCopiesOf(part), copy => _sufficient.GetValueOrDefault(part, copy.Node) == copy.Node);

    private CopyReader[] ReadableCopiesOf(BackupPart part) => Array.FindAll(_copies, copy => !_passedOver.Contains((copy, part)));

    /// <summary>Whether the backup has a decision that commits one of a part's reservations.</summary>
    private bool Commits(BackupPart part, TransactionName transaction, ulong stamp)
    {
        var copies = ReadableCopiesOf(part);
        var states = Array.ConvertAll(copies, copy => copy.LogStateOf(transaction.Decider));
        return LogOf(part with { Partition = transaction.Decider }, copies, states) is var (source, log)
            && source.Guarded(() => DecisionLedger.Find(log.Rows, transaction))?.Commits(stamp) == true;
    }

    private PreferenceList PreferenceListOf(BackupPart part, int copies) => _ring.PreferenceList(part.Partition, copies);

    /// <summary>
    /// Reads a strong bucket from its log, and the keys that the log has not imported from their registers. The copies decide
    /// which form counts, not the backup's ring: the migration may have advanced while they were taken.
    /// </summary>
    private (CopyMerge, IEnumerable<RestoredKey>) ReadStrong(
        BackupPart part, CopyReader[] copies, PartitionCopy[] described, CopyMerge registers)
    {
        var states = Array.ConvertAll(copies, copy => copy.LogStateOf(part.Partition));
        var merge = new CopyMerge(
            part.Bucket, PreferenceListOf(part, _ring.Replicas),
            [.. described.Zip(states, (copy, log) => log?.IsComplete == false
                ? copy with { Meta = copy.Meta with { IsWhole = false } }
                : copy)],
            wallMilliseconds);
        // Registers may be on fewer nodes than the log.
        var areFewer = OldRings.HasRegisters(_ring, part.Bucket) && registers.CompletePrimaries < merge.CompletePrimaries;
        var whileImporting = areFewer || !OldRings.HasLogs(_ring) ? registers : merge;
        if (LogOf(part, copies, states) is not var (source, log))
            return (whileImporting, RegistersOf(part, copies, described, isImported: _ => false));
        foreach (var reserved in source.Guarded(log.Reservations).Where(one => Commits(part, one.Transaction, one.Stamp)))
            log.Commit(source.Guarded(() => reserved.ResultIn(log.Rows)));
        var rows = source.Guarded(log.Keys(selection.Takes, wallMilliseconds, CountExpired));
        var migration = source.Guarded(() => new MigrationProgress(log.Rows, part.Bucket));
        if (migration.IsDone) return (merge, rows);
        var remaining = RegistersOf(part, copies, described, key => source.Guarded(() => migration.HasImported(key)));
        return (whileImporting, rows.Concat(remaining));
    }

    private IEnumerable<RestoredKey> RegistersOf(
        BackupPart part, CopyReader[] copies, PartitionCopy[] described, Func<Key, bool> isImported)
    {
        var floors = copies.Select(copy => copy.RegisterFloorOf(part.Partition));
        var merge = new RegisterMerge(PreferenceListOf(part, part.Bucket.Quorum.N), [.. described.Zip(floors)]);
        return SortedCopies.Align(copies.Select(copy => copy.Registers(part)))
            .Where(one => selection.Takes(one.Key) && !isImported(one.Key))
            .Select(one => merge.Restore(one.Key, one.Held, wallMilliseconds)).OfType<RestoredKey>();
    }
}

/// <summary>Makes the keys of a backup permanent, for kv restore --without-expiry.</summary>
internal static class ExpiryRemoval
{
    /// <summary>A sibling that had expired at the backup's time keeps its expiry, because it only hides the others.</summary>
    public static RestoredKey Apply(RestoredKey key, long backupMilliseconds) => key with
    {
        Values = [.. key.Values.Select(value => value.IsPast(backupMilliseconds) ? value : value with { ExpiresAt = 0 })],
        Part = key.Part is { Members.Expiring: > 0 } part ? part with { Members = Permanent(part.Members) } : key.Part,
    };

    private static Members Permanent(Members fields) =>
        Members.OfSorted(fields.Type, fields.From(0).Select(one => one with { ExpiresAt = 0 }));
}

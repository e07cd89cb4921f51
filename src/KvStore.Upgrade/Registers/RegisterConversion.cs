using KvStore.Core.Buckets;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.Upgrade.Rings;

namespace KvStore.Upgrade.Registers;

/// <summary>
/// Imports the registers of a stopped cluster into the partition logs. It appends them to the most advanced copy of each log, and
/// then copies that to the other primaries. Not thread-safe.
/// <para>Invariants: (1) only one copy of a log gets new slots, and a repeated run chooses it again; (2) a key that has a row is
/// not imported; (3) at the end, old and new primaries have the same log, as every phase of a move requires.</para>
/// </summary>
/// <param name="members">The members.</param>
/// <param name="old">The cluster's newest ring.</param>
/// <param name="ring">The ring after the conversion.</param>
/// <param name="now">The current time.</param>
internal sealed class RegisterConversion(IReadOnlyList<StoppedNode> members, Ring old, Ring ring, DateTimeOffset now)
{
    /// <summary>Bounds the rows of a key, apart from its name and value, so that a batch of tiny keys stays small too.</summary>
    private const int RowOverhead = 256;

    private static readonly LogOptions Options = new();

    public void Run()
    {
        var buckets = old.Buckets.Definitions.Concat(ring.Buckets.Implicit)
            .Where(bucket => OldRings.HasRegisters(old, bucket)).ToList();
        if (buckets.Count == 0) return;
        foreach (var partition in ring.Partitions)
        {
            var logs = PrimariesIn(ring.PreferenceList(partition, ring.Replicas))
                .ConvertAll(node => new StoppedLog(node, partition, ring.StrongEpochs.FirstBucket));
            if (logs.Count == 0) continue;
            var chosen = Choose(partition, logs);
            foreach (var bucket in buckets) Import(chosen, partition, bucket);
            foreach (var log in logs) log.CopyFrom(chosen);
        }
    }

    /// <summary>Returns the most advanced log, after applying the open batch that its next leader would propose.</summary>
    private static StoppedLog Choose(PartitionId partition, List<StoppedLog> logs)
    {
        var (best, open) = LogCopies.Choose(logs.ConvertAll(log => log.State));
        if (best < 0)
            throw new DataSetException(
                $"The conversion is unfinished: no directory has a complete log of {partition}. No data was lost. "
                + "Run kv upgrade again with the directory of every member, or restore a backup.");
        if (open >= 0) logs[best].Append(logs[open].Stored.ReadBatch(logs[best].State.Applied.Slot + 1));
        return logs[best];
    }

    private List<StoppedNode> PrimariesIn(PreferenceList list) => [.. members.Where(node => list.IsPrimary(node.Id))];

    private void Import(StoppedLog log, PartitionId partition, BucketDefinition bucket)
    {
        var progress = new MigrationProgress(log.Stored, bucket);
        if (progress.IsDone) return;
        var list = ring.PreferenceList(partition, bucket.Quorum.N);
        var acceptors = PrimariesIn(list);
        var floors = acceptors.ConvertAll(node => StoredRegisters.FloorOf(node.Store, partition));
        var copies = acceptors.Select(node => StoredCopy.Describe(node.Store, node.Id, partition, ring.Epoch));
        var merge = new RegisterMerge(list, [.. copies.Zip(floors.Select(floor => floor.Ballot))]);

        var batch = NewBatch(log, partition);
        foreach (var floor in floors) batch.Keys.RaiseFloor(floor.Version);
        var registers = acceptors.Select(node => StoredRegisters.In(node.Store, partition, bucket));
        foreach (var (key, held) in SortedCopies.Align(registers))
        {
            if (progress.HasImported(key) || merge.Choose(held) is not { } register) continue;
            batch.Keys.RaiseFloor(register.VersionFloor);
            if (register.Value.Version == 0) continue;
            batch.Keys.In(bucket.Name)![key].Set(register.Value);
            batch.Charge(RowOverhead + key.Length + register.Value.Size);
            if (batch.Bytes < Options.BatchBytes) continue;
            Append(log, batch);
            batch = NewBatch(log, partition);
        }
        Append(log, batch);
    }

    private BatchContext NewBatch(StoppedLog log, PartitionId partition)
    {
        var time = new ReplicaTime(TimeSpan.Zero, now.ToUnixTimeMilliseconds());
        var view = new LogView(ring, partition, time, Random: 0, IsUnsuspected: static _ => true);
        return new BatchContext(new RowDraft(log.Stored), view, log.State.Agenda, Options);
    }

    private void Append(StoppedLog log, BatchContext batch)
    {
        batch.Flush();
        if (batch.Rows.IsEmpty) return;
        var slot = log.State.Applied.Slot + 1;
        var agenda = batch.Agenda with
        {
            Epoch = ring.Epoch,
            SweptAt = slot == 1 ? ring.Epoch : batch.Agenda.SweptAt,
            // The members compare the copies as soon as they run.
            VerifyAt = LogAgenda.AtOnce,
        };
        var origin = log.State.History.ContinuedBy(Ballot.None with { Node = log.Node }, slot);
        log.Append(LogBatch.Of(batch.Rows.ToWrites(), agenda, origin: origin));
    }
}

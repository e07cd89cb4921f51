using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Wire;
using static KvStore.Node.Disk.StorageProtocol;

namespace KvStore.Node.Disk;

/// <summary>
/// Stores the states of a large commit as one table of the engine. A child of the <see cref="StorageActor"/>, which has completed
/// the replica's earlier writes and holds its later ones. It blocks on the disk.
/// <para>Invariants: (1) each request gets one reply; (2) a crash leaves all states or none; (3) the index entries are durable
/// before the states, but without values, because such an entry without a state is harmless; (4) no stored count or mark of a
/// saved tree exists while it could be wrong.</para>
/// </summary>
internal sealed class TableWriterActor(NodeDisk disk) : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public static Props Props(NodeDisk disk) =>
        LocalProps.Of(() => new TableWriterActor(disk)).WithDispatcher(StorageSettings.QueryDispatcher);

    protected override void OnReceive(object message)
    {
        var (partition, rest) = (TableCommit)message;
        try
        {
            rest = rest with { Writes = Ingest(partition, rest.Writes) };
        }
        catch (StorageException e)
        {
            _log.Warning("A table of partition {0} was not written, so its keys go to the commit log: {1}", partition, e.Message);
        }
        finally
        {
            Context.Parent.Tell(new Written(rest));
        }
    }

    /// <summary>Returns the writes that remain: at least one, and all of them if no table was added.</summary>
    private IReadOnlyList<DataWrite> Ingest(PartitionId partition, IReadOnlyList<DataWrite> writes)
    {
        var noNotice = new DataWrite(DataKeys.IngestionNotice(partition), Value: null);
        var (before, states, after) = Split(partition, writes);
        after.Add(noNotice);

        // This write puts the table's sequence number above the snapshots of the replica's scans, which must not see its keys.
        if (!disk.Store.Delete(noNotice.Key, new WriteOptions { Durability = Durability.None, NeverWait = true }).IsDone)
            return writes;
        using var table = disk.Store.BeginIngestion(isSmall: true);
        if (!table.HasRoom || !table.IsVacant(states[0].Key, states[^1].Key)) return writes;
        foreach (var state in states) table.Add(state.Key, state.Value!.Value.Span);
        table.Finish();
        return table.TryCommit(noNotice.Key, before) ? after : writes;
    }

    private static (WriteBatch Before, List<DataWrite> States, List<DataWrite> After) Split(
        PartitionId partition, IReadOnlyList<DataWrite> writes)
    {
        var ofStates = DataKeys.States(partition);
        var ofNames = DataKeys.Names(partition);
        var ofCounts = DataKeys.TotalsOf(partition).Begin;
        var treeMark = SavedTree.MarkKey(partition);
        var before = new WriteBatch();
        var states = new List<DataWrite>(writes.Count);
        var after = new List<DataWrite>();
        var summaries = new List<DataWrite>();
        foreach (var write in writes)
        {
            var key = write.Key.AsSpan();
            if (key.StartsWith(ofStates)) states.Add(write);
            else if (key.StartsWith(ofNames) && write.Value is { IsEmpty: false })
            {
                before.Put(key, []);
                after.Add(write);
            }
            else if (key.StartsWith(ofCounts) || key.SequenceEqual(treeMark))
            {
                // Each state changes the count, and only the last one matters.
                summaries.RemoveAll(earlier => earlier.Key.AsSpan().SequenceEqual(write.Key));
                summaries.Add(write);
            }
            else write.AddTo(before);
        }
        foreach (var summary in summaries) before.Delete(summary.Key);
        return (before, states, [.. after, .. summaries]);
    }

    /// <summary>To the storage actor: a commit whose states are new and ascend. The replies are those of the commit.</summary>
    public sealed record TableCommit(PartitionId Partition, Commit Commit) : ILocalMessage;

    /// <summary>To the storage actor: what is left of a <see cref="TableCommit"/>.</summary>
    public sealed record Written(Commit Rest) : ILocalMessage;
}

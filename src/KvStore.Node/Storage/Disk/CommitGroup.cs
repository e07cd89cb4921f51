using System.Collections.Concurrent;
using Akka.Actor;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Storage;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Wire;
using static KvStore.Node.Disk.StorageProtocol;

namespace KvStore.Node.Disk;

/// <summary>
/// Consecutive commits of one shard's partitions, which the shard has encoded in the engine's format. The storage actor
/// copies them as one block, and acknowledges them with one message. It owns the records once it has received the group.
/// Its members are admitted, so they may use the reserve of a full disk.
/// </summary>
/// <param name="ticket">The address of any partition of the shard, and the generation of all members.</param>
/// <param name="members">The commits, in order.</param>
/// <param name="records">Their records.</param>
/// <param name="spare">Takes the records back for reuse.</param>
internal sealed class CommitGroup(
    WriteTicket ticket, CommitGroup.Member[] members, WriteBatch records, ConcurrentQueue<WriteBatch> spare) : ILocalMessage
{
    private const int MaxSpare = 8, MaxSpareBytes = 128 << 10;

    public WriteTicket Ticket => ticket;

    public Member[] Members => members;

    /// <summary>The number of records, until they are moved.</summary>
    public int Count => records.Count;

    /// <summary>Whether any member needs a sync regardless of the sync setting.</summary>
    public bool Synced { get; init; }

    /// <summary>Whether any member has entries for the change lists.</summary>
    public bool HasChanges { get; init; }

    /// <summary>Set if the shard inserts the records into the memtable.</summary>
    public DeferredInsertion? Insertion { get; private set; }

    /// <summary>Appends the records to a batch. Call it once.</summary>
    public void MoveTo(WriteBatch batch, bool shardInserts)
    {
        if (shardInserts) Insertion = batch.AppendDeferred(records);
        else
        {
            batch.Append(records);
            Recycle();
        }
    }

    public void OnCommitted()
    {
        if (Insertion is not null) Recycle();
    }

    /// <summary>Returns the members as separate commits, so that some of them can wait.</summary>
    public List<Commit> Split()
    {
        var writes = new DataWrite[records.Count];
        var rest = records.Operations;
        for (var i = 0; Operations.TryRead(ref rest, out var kind, out var key, out var value); i++)
        {
            writes[i] = kind is ValueKind.Put or ValueKind.Patch
                ? new DataWrite(key.ToArray(), value.ToArray()) { IsPatch = kind == ValueKind.Patch }
                : new DataWrite(key.ToArray(), Value: null, kind == ValueKind.RangeDelete ? value.ToArray() : null);
        }
        var commits = new List<Commit>(members.Length);
        var start = 0;
        foreach (var member in members)
        {
            var own = new WriteTicket(member.Writer, member.WriterId, ticket.Generation, member.Tag, member.WantsLogged);
            commits.Add(new Commit(own, writes[start..member.End], Synced) { UsesReserve = true, Changes = member.Changes });
            start = member.End;
        }
        return commits;
    }

    private void Recycle()
    {
        var isKept = records.Bytes <= MaxSpareBytes && spare.Count < MaxSpare;
        records.Clear();
        if (isKept) spare.Enqueue(records);
    }

    /// <summary>Asks the shard to insert its logged records. If it does not, the engine does so after the sync.</summary>
    public sealed record Insert(DeferredInsertion Part) : ISelfAddressed
    {
        /// <summary>Returns the number of records that this call has inserted.</summary>
        public int Run() => Part.TryRun() ? Part.Count : 0;
    }

    /// <summary>One commit. <c>End</c> is the number of the group's records up to its last one.</summary>
    public readonly record struct Member(IActorRef Writer, long WriterId, long Tag, int End, bool WantsLogged)
    {
        /// <inheritdoc cref="Commit.Changes"/>
        public ListedChange[]? Changes { get; init; }

        public PartitionId Partition => ((HostedAddress)Writer).Partition;
    }

    /// <summary>Stands for a <see cref="Logged"/> to each member that wants one.</summary>
    public sealed record AllLogged(Member[] Members) : ISelfAddressed;

    /// <summary>Stands for a <see cref="Committed"/> to each member.</summary>
    public sealed record AllCommitted(Member[] Members) : ISelfAddressed;
}

using System.Runtime.InteropServices;
using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Combines what the counted entries of a <see cref="QuorumWriteBatch"/> send in one pass: one message for each kind of write to
/// the local replicas, and one to each peer. Their replies have negative tags. Owned by the batch.
/// </summary>
internal sealed class WriteMessages(RequestContext context, IActorRef self, MessageBatcher outbox, int entries)
{
    /// <summary>The approximate limit on one message to a peer. A larger state is sent alone.</summary>
    public const int MaxBytes = 32 * 1024;

    /// <summary>The estimated size of a dot with its clock entry, or of a cached reply's id.</summary>
    private const int Overhead = 64;

    private readonly List<(WriteDriver Entry, object Message)> _pending = new(entries);
    private readonly List<SentEntry[]> _sent = new(capacity: 3);
    private readonly List<NodeId> _peers = new(capacity: 2);
    private int _mints;
    private int _runs;
    private long _bytes;

    /// <summary>Returns the entries of the message whose replies have this tag.</summary>
    public SentEntry[] EntriesOf(long tag) => _sent[(int)~tag];

    /// <summary>Sends a MintReplica or a RunBatch to the local replica.</summary>
    public void Mint(WriteDriver entry, object message)
    {
        _pending.Add((entry, message));
        if (message is ReplicaMessages.MintReplica) _mints++;
        else _runs++;
    }

    /// <summary>Sends a state to the other primaries.</summary>
    public void Replicate(WriteDriver entry, ReplicaProtocol.StoreReplica store)
    {
        var bytes = SizeOf(store.Key, store.Set);
        foreach (var other in store.Others) bytes += Overhead + SizeOf(other.Key, other.Set);
        foreach (var reply in store.Answers) bytes += Overhead + reply.Answer.Length;
        var isAlone = bytes > MaxBytes || (!store.Others.IsEmpty && !IsSmallPart(store)) || store.Set.Cells.IsLarge;
        if (!isAlone)
        {
            if (_bytes + bytes > MaxBytes) Flush();
            _bytes += bytes;
            _pending.Add((entry, store));
        }
        foreach (var node in entry.PreferenceList.Primaries)
        {
            if (node == context.Self) continue;
            if (isAlone) outbox.Tell(context.Peers.Link(node), store, entry.Self);
            else AddPeer(node);
        }
    }

    public void Flush()
    {
        if (_pending.Count == 0) return;
        try
        {
            if (_mints > 0) SendHere<ReplicaMessages.MintReplica>(_mints, static all => new ReplicaMessages.MintKeys(all));
            if (_runs > 0) SendHere<ReplicaMessages.RunBatch>(_runs, static all => new ReplicaMessages.RunBatches(all));
            foreach (var node in _peers) SendTo(node);
        }
        finally
        {
            // If encoding fails, the next flush must not send the same batch of commands to the local replica again.
            _pending.Clear();
            _peers.Clear();
            _mints = 0;
            _runs = 0;
            _bytes = 0;
        }
    }

    private static long SizeOf(BucketKey key, SiblingSet state) =>
        key.Key.Length + state.ValueBytes() + (Overhead * state.Context.Count);

    private static bool IsSmallPart(ReplicaProtocol.StoreReplica store) =>
        PartKeys.IsRecord(store.Key) && !store.Others.Any(static other => other.Set.Cells.IsLarge);

    private void AddPeer(NodeId node)
    {
        foreach (var known in CollectionsMarshal.AsSpan(_peers))
        {
            if (known == node) return;
        }
        _peers.Add(node);
    }

    private void SendHere<T>(int count, Func<T[], BatchProtocol.IReplicaBatch> combine) where T : class
    {
        var messages = new T[count];
        var sent = new SentEntry[count];
        var next = 0;
        foreach (var (entry, message) in CollectionsMarshal.AsSpan(_pending))
        {
            if (message is T own)
            {
                messages[next] = own;
                sent[next++] = new SentEntry(entry.Index);
            }
        }
        if (context.Table.Send(combine(messages), ReplyTo(sent), outbox)) return;
        // No shard runs, so the parent of the replicas routes each message.
        foreach (var (entry, message) in _pending)
        {
            if (message is T) outbox.Tell(context.Replicas, message, entry.Self);
        }
    }

    private void SendTo(NodeId node)
    {
        var stores = new ReplicaProtocol.StoreReplica[_pending.Count];
        var sent = new SentEntry[_pending.Count];
        var next = 0;
        foreach (var (entry, message) in CollectionsMarshal.AsSpan(_pending))
        {
            if (message is ReplicaProtocol.StoreReplica store && entry.PreferenceList.IsPrimary(node))
            {
                stores[next] = store;
                sent[next++] = new SentEntry(entry.Index);
            }
        }
        if (next < stores.Length)
        {
            stores = stores[..next];
            sent = sent[..next];
        }
        outbox.Tell(context.Peers.Link(node), new BatchProtocol.StoreKeys(stores), ReplyTo(sent));
    }

    private TaggedRef ReplyTo(SentEntry[] sent)
    {
        _sent.Add(sent);
        return new TaggedRef(self, -_sent.Count);
    }

    /// <summary>An entry of a combined message, with its index in the batch.</summary>
    public record struct SentEntry(int Index, bool HasReply = false);
}

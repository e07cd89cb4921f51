using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Addresses;
using KvStore.Wire;
using static KvStore.Wire.BatchProtocol;

namespace KvStore.Node.Links;

/// <summary>
/// The entries of a <see cref="StoreKeys"/> that arrived before their own deadlines, and the handler of their replies,
/// which restores the sender's indexes. Immutable and thread-safe.
/// </summary>
internal sealed class TimelyStores : IReplyHandler
{
    private readonly IActorRef _replyTo;
    private readonly int[] _indexes;

    /// <summary>Refuses the entries whose budget does not exceed the age of the message. There must be one.</summary>
    public TimelyStores(StoreKeys stores, TimeSpan age, NodeId self, IActorRef replyTo)
    {
        var byTimeliness = Enumerable.Range(0, stores.Count).ToLookup(index => stores.Entries[index].Budget > age);
        _replyTo = replyTo;
        _indexes = [.. byTimeliness[true]];
        Batch = new StoreKeys(Array.ConvertAll(_indexes, index => stores.Entries[index]));
        var expired = new ReplicaProtocol.ReplicaRefused(self, Refusal.Expired, RingEpoch.None);
        Refusals = new EntryReplies(self, [.. byTimeliness[false].Select(index => new EntryReply(index, expired))]);
    }

    public StoreKeys Batch { get; }

    /// <summary>The replies to the late entries.</summary>
    public EntryReplies Refusals { get; }

    public void OnReply(object reply)
    {
        if (reply is EntryReplies entries)
            reply = entries with { Replies = Array.ConvertAll(entries.Replies, one => one with { Index = _indexes[one.Index] }) };
        _replyTo.Tell(reply, ActorRefs.NoSender);
    }
}

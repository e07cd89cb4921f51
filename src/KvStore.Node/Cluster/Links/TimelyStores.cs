using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Wire;
using static KvStore.Wire.BatchProtocol;

namespace KvStore.Node.Links;

/// <summary>
/// The entries of a <see cref="StoreKeys"/> that arrived before their own deadlines, and their reply address, which restores
/// the sender's indexes. Immutable and thread-safe.
/// </summary>
internal sealed class TimelyStores : MinimalActorRef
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

    public override ActorPath Path => _replyTo.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)_replyTo).Provider;

    protected override void TellInternal(object message, IActorRef? sender) => _replyTo.Tell(
        message is EntryReplies entries
            ? entries with { Replies = Array.ConvertAll(entries.Replies, one => one with { Index = _indexes[one.Index] }) }
            : message,
        sender);
}

using Akka.Actor;
using Akka.Event;
using KvStore.Core;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Sends the requests of a replica's background work (exchanges, reap rounds, retirements and fetches) to storage and to other
/// nodes, and matches the replies to their callbacks. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) a callback runs at most once; (2) callbacks that wait for storage are discarded when the replica
/// reopens; (3) requests to other nodes have positive tags, because <see cref="ReplicaFetches"/> uses the negative ones.</para>
/// </summary>
/// <param name="context">The node's replica context.</param>
/// <param name="partition">The replica's partition.</param>
/// <param name="driver">Holds the replica and its effects.</param>
/// <param name="disk">Receives the writes.</param>
/// <param name="indexes">The partition's indexes.</param>
/// <param name="calls">Assigns the ids of calls.</param>
/// <param name="owner">The server that runs the callbacks.</param>
internal sealed class UpkeepRequests(
    ReplicaContext context, PartitionId partition, ReplicaDriver driver, ReplicaDisk disk, KeyIndexes indexes, ReplicaCalls calls,
    UpkeepRequests.Owner owner) : IUpkeepRequests
{
    private readonly Dictionary<long, Action<StorageProtocol.Listed>> _listings = [];
    private readonly Dictionary<long, Action<StorageProtocol.DueListed>> _dueListings = [];
    private readonly Dictionary<long, Action<object>> _pendingRequests = [];
    private readonly Dictionary<long, Action<bool>> _whenStored = [];
    private long _lastListing;
    private long _lastRequestTag;

    public NodeId Self => context.Self;

    public PartitionId Partition => partition;

    public IReadOnlyList<NodeId> OtherPrimaries => [.. context.Ring.OtherPrimaries(partition, Self)];

    public IEnumerable<NodeId> SurvivingPeers => context.Ring.SurvivingPrimaries(partition).Where(node => node != Self);

    public Replica Replica => driver.Replica;

    public List<ReplicaEffect> Effects => driver.Effects;

    public ReplicaTime Now => driver.Now;

    public RingEpoch ExchangeEpoch => context.Ring.OldestLike(partition, Replica.ConfirmedFence);

    public bool MayBeInImage => context.Ring.PhaseOf(partition) == MovePhase.Waiting;

    public bool IsUnfilled => !Replica.Meta.IsWhole && context.Ring.IsBeingFilled(partition, Self);

    public bool IsDiskBehind => context.Disk.IsBehind;

    public bool IsDiskFull => context.Disk.IsFull;

    public BackgroundPace Pace => context.Disk.Pace;

    public TimeSpan? LastStoredAt => driver.LastStoredAt;

    public LeafLookups? Lookups => indexes.HasAllLeaves && driver.Size is var size
        ? new LeafLookups(size.Keys, size.Bytes, context.Options.RandomReadBytes)
        : null;

    public ulong NewNumber() => (ulong)context.Start.Number << 40 | (ulong)context.Disk.NextLife();

    public CallId Call(Action<ReplicaEffect> done) => calls.Add(done);

    public void List(ListingFilter filter, Action progressed, Action<IReadOnlyList<KeyHash>?> done)
    {
        var step = filter with { MaxReadBytes = context.Options.ExchangeStepBytes };
        var found = new List<KeyHash>();
        Scan(step, OnListed);

        void OnListed(StorageProtocol.Listed listed)
        {
            found.AddRange(listed.Entries);
            if (listed.HasHoles || listed.Through is null)
            {
                done(listed.HasHoles ? null : found);
                return;
            }
            progressed();
            Scan(step with { Range = filter.Range with { After = listed.Through } }, OnListed);
        }
    }

    public void ListLeaves(ExchangeEffect.ListKeys list, Action<LeafKeys> done)
    {
        var filter = ListingFilter.Of(list) with { MaxReadBytes = context.Options.ExchangeStepBytes };
        var request = NewListing(filter, listed =>
            done(new LeafKeys(listed.Entries, listed.Through) { HasHoles = listed.HasHoles, Sizes = listed.Sizes }));
        var isLookedUp = Lookups?.AreCheaper(list.Leaves.Count, list.Level) == true;
        if (isLookedUp && Replica.Tree.SumOf(list.Level, filter.Leaves!) is { } sum) disk.Send(new LeafLookup(request, sum));
        else disk.Send(request);
    }

    public void MayHold(ListingFilter filter, Action<bool> done) =>
        Scan(filter, listed => done(listed.Entries.Count > 0 || listed.Unreadable.Count > 0 || listed.HasHoles));

    public void ListDue(long? dueBy, byte[]? from, Action<StorageProtocol.DueListed> done)
    {
        _dueListings.Add(++_lastListing, done);
        disk.Send(new StorageProtocol.ListDue(owner.Self, disk.WriterId, _lastListing, partition, dueBy, from));
    }

    public void AddDue(IReadOnlyList<DueKey> entries, Action? stored = null)
    {
        var tag = disk.WriteDue(entries, arePresent: true);
        if (stored is not null) _whenStored.Add(tag, _ => stored());
    }

    public void RemoveDue(DueKey entry) => disk.WriteDue([entry], arePresent: false);

    public void MarkDueIndex(bool isComplete)
    {
        ReadOnlyMemory<byte>? mark = null;
        if (isComplete) mark = ReadOnlyMemory<byte>.Empty;
        disk.Write(new StorageProtocol.DataWrite(DataKeys.DueIndexMark(partition), mark));
    }

    /// <summary>Like <see cref="Write"/>, for pages of a large object. It calls back only if the replica is open.</summary>
    public void WritePages(BucketKey key, PageBatch? pages, Action<bool> done) =>
        _whenStored.Add(disk.Write(key, pages), isStored => owner.WhenOpen(() => done(isStored)));

    /// <summary>
    /// Writes records in order with the stores. Calls back with true when they are readable, and with false if the disk is full.
    /// </summary>
    public void Write(StorageProtocol.DataWrite[] records, Action<bool> done)
    {
        // The storage actor does not reply to an empty batch.
        if (records.Length == 0) done(true);
        else _whenStored.Add(disk.Write(records), done);
    }

    public void WhenStored(Action done)
    {
        owner.Perform();
        _whenStored.Add(disk.LastMeta, _ => done());
    }

    public void Send(NodeId node, IWireMessage message) => context.Peers.Link(node).Tell(message, owner.Self);

    public void Ask(NodeId node, IWireMessage message, Action<object> done)
    {
        _pendingRequests.Add(++_lastRequestTag, done);
        context.Peers.Link(node).Tell(message, new TaggedRef(owner.Self, _lastRequestTag));
    }

    public void Reply(IActorRef requester, object reply) => owner.Slot.Pass.Reply(Requester.Of(requester), reply);

    public void ClearPendingRequests() => _pendingRequests.Clear();

    public bool IsLinked(NodeId node) => context.Peers.IsLinked(node);

    public bool IsLinkUsable(NodeId node) => context.Peers.IsLinkUsable(node);

    public void Publish(object fact) => owner.Events.Publish(fact);

    public ExchangeWindows.Reservation Reserve(NodeId receiver, long bytes, Action granted)
    {
        var address = owner.Self;
        return context.Windows.Reserve(receiver, bytes, Now.Now, () => address.Tell(new Due(granted), ActorRefs.NoSender));
    }

    public void StartTimer(object timer, TimeSpan after, Action action) =>
        owner.Timers.Start(timer, new Due(action), after);

    public void StopTimer(object timer) => owner.Timers.Cancel(timer);

    public void OnOpening()
    {
        _whenStored.Clear();
        _listings.Clear();
        _dueListings.Clear();
    }

    /// <summary>Runs the callback that waits for a commit. Returns false if there is none.</summary>
    public bool OnCommitted(long tag)
    {
        if (!_whenStored.Remove(tag, out var done)) return false;
        done(true);
        return true;
    }

    public void OnNoSpace(long tag)
    {
        var isAwaited = _whenStored.Remove(tag, out var done);
        Invariant.Check(isAwaited, "a write that can be refused has a callback");
        done!(false);
        owner.Perform();
    }

    public void OnListed(StorageProtocol.Listed listed)
    {
        if (!_listings.Remove(listed.Tag, out var done)) return;
        driver.ReportDamage(listed.Unreadable, listed.HasHoles);
        done(listed);
        owner.Perform();
    }

    public void OnDueListed(StorageProtocol.DueListed listed)
    {
        if (!_dueListings.Remove(listed.Tag, out var done)) return;
        owner.WhenOpen(() =>
        {
            driver.ReportDamage(listed.Unreadable, listed.HasHoles);
            done(listed);
        });
    }

    public void OnReply(Tagged reply)
    {
        if (_pendingRequests.Remove(reply.Tag, out var done)) owner.WhenOpen(() => done(reply.Answer));
    }

    private void Scan(ListingFilter filter, Action<StorageProtocol.Listed> done) => disk.Send(NewListing(filter, done));

    private StorageProtocol.ListStates NewListing(ListingFilter filter, Action<StorageProtocol.Listed> done)
    {
        _listings.Add(++_lastListing, done);
        return new StorageProtocol.ListStates(owner.Self, disk.WriterId, _lastListing, partition, filter);
    }

    /// <summary>The services of the <see cref="ReplicaSession"/>.</summary>
    /// <param name="Slot">The replica's address and timers.</param>
    /// <param name="Events">The node's event stream.</param>
    /// <param name="Perform">Performs the replica's pending effects.</param>
    /// <param name="WhenOpen">Runs an action and performs its effects. Does nothing unless the replica is open.</param>
    public sealed record Owner(ReplicaShardView Slot, EventStream Events, Action Perform, Action<Action> WhenOpen)
    {
        public IActorRef Self => Slot.Address;

        public PartitionTimers Timers => Slot.Timers;
    }

    /// <summary>A timer has expired, or a reservation is granted.</summary>
    public sealed record Due(Action Action) : ILocalMessage;
}

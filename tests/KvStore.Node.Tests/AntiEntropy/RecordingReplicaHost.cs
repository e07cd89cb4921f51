using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Tests.AntiEntropy;

/// <summary>Records the listing requests, calls, timers and messages. The test supplies their results.</summary>
internal sealed class RecordingReplicaHost(ReplicaMeta? meta = null) : IUpkeepRequests
{
    public static readonly PartitionId OnlyPartition = new(7);

    public int Listings { get; private set; }

    public List<IWireMessage> Sent { get; } = [];

    public List<object> Published { get; } = [];

    public Action<object>? OnReply { get; private set; }

    public Action<IReadOnlyList<KeyHash>?>? OnListed { get; private set; }

    public Action? OnListingProgress { get; private set; }

    /// <summary>The result of every listing of leaves.</summary>
    public IReadOnlyList<KeyHash> Leaves { get; init; } = [];

    /// <summary>The sizes of the states in that listing.</summary>
    public IReadOnlyList<int>? Sizes { get; init; }

    public ExchangeWindows Windows { get; init; } = new(() => long.MaxValue, TimeSpan.MaxValue);

    /// <summary>The callbacks of the queued reservations that have been granted.</summary>
    public Queue<Action> Granted { get; } = [];

    public NodeId Self => new(1, 2);

    public PartitionId Partition => OnlyPartition;

    public ReplicaTime Now => new(TimeSpan.FromMinutes(1), 60_000);

    public IReadOnlyList<NodeId> OtherPrimaries { get; set; } = [];

    public IEnumerable<NodeId> SurvivingPeers => [];

    public Queue<Action<ReplicaEffect>> Calls { get; } = [];

    public (TimeSpan After, Action Action) LastTimer { get; private set; }

    public int TimersStarted { get; private set; }

    public TimeSpan? LastStoredAt => Now.Now;

    public LeafLookups? Lookups => null;

    public RingEpoch ExchangeEpoch => Replica.ConfirmedFence;

    public bool MayBeInImage => false;

    public bool IsUnfilled { get; init; }

    public bool IsDiskBehind => false;

    public bool IsDiskFull => false;

    public BackgroundPace Pace { get; init; } = null!;

    public Replica Replica { get; } =
        new(OnlyPartition, meta ?? ReplicaMeta.New, stoppedCleanly: true, new HashTree(1), new ReplicaOptions());

    public List<ReplicaEffect> Effects { get; } = [];

    public void List(ListingFilter wanted, Action progressed, Action<IReadOnlyList<KeyHash>?> done)
    {
        OnListingProgress = progressed;
        OnListed = done;
    }

    public void ListLeaves(ExchangeEffect.ListKeys list, Action<LeafKeys> done) =>
        done(new LeafKeys(Leaves, Through: null) { Sizes = Sizes });

    public void MayHold(ListingFilter filter, Action<bool> done) => throw new NotSupportedException();

    public void ListDue(long? dueBy, byte[]? from, Action<StorageProtocol.DueListed> done) => Listings++;

    public void AddDue(IReadOnlyList<DueKey> entries, Action? stored = null) => throw new NotSupportedException();

    public void RemoveDue(DueKey entry) => throw new NotSupportedException();

    public void MarkDueIndex(bool isComplete) => throw new NotSupportedException();

    public ulong NewNumber() => 1;

    public CallId Call(Action<ReplicaEffect> done)
    {
        Calls.Enqueue(done);
        return CallId.None;
    }

    public void Send(NodeId node, IWireMessage message) => Sent.Add(message);

    public void Ask(NodeId node, IWireMessage message, Action<object> done)
    {
        Sent.Add(message);
        OnReply = done;
    }

    public void Reply(IActorRef requester, object reply) => requester.Tell(reply);

    public void ClearPendingRequests() => OnReply = null;

    public bool IsLinked(NodeId node) => OtherPrimaries.Contains(node);

    public bool IsLinkUsable(NodeId node) => IsLinked(node);

    public void WhenStored(Action done) => throw new NotSupportedException();

    public void Publish(object fact) => Published.Add(fact);

    public ExchangeWindows.Reservation Reserve(NodeId receiver, long bytes, Action granted) =>
        Windows.Reserve(receiver, bytes, Now.Now, () => Granted.Enqueue(granted));

    public void StartTimer(object timer, TimeSpan after, Action action)
    {
        LastTimer = (after, action);
        TimersStarted++;
    }

    public void StopTimer(object timer) => LastTimer = default;
}

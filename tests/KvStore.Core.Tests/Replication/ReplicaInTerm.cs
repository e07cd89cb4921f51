using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Replication;

/// <summary>
/// Node A's replica, which has durably promised <see cref="First"/>. Its loads complete at once, and its stores when the test
/// directs.
/// </summary>
internal sealed class ReplicaInTerm
{
    public static readonly RingEpoch Epoch = new(1, 1);
    public static readonly Term First = new(1, A);

    private readonly Dictionary<BucketKey, SiblingSet> _disk = [];
    private long _calls;
    private int _loadedUpTo;
    private int _storedUpTo;

    public ReplicaInTerm(ReplicaMeta? meta = null, bool isCached = true, IPageStore? pages = null)
    {
        meta ??= ReplicaMeta.New with { Fence = Epoch, Term = First };
        Replica = new Replica(Partition, meta, stoppedCleanly: false, new HashTree(1), new ReplicaOptions())
        {
            Pages = pages,
            ReadCached = key => isCached ? _disk.GetValueOrDefault(key, SiblingSet.Empty) : null,
        };
        Replica.Start([]);
        Replica.OnIncarnationBegun(FirstOf(A), 100_000, Now, []);
    }

    public Replica Replica { get; }

    public List<ReplicaEffect> Effects { get; } = [];

    public ReplicaTime Now { get; set; } = new(TimeSpan.FromSeconds(1), 1_000_000);

    public static BucketKey KeyOf(int key) => new(BucketName.Default, Key.Of($"k{key}"));

    /// <summary>Puts a state on the disk, without the replica's knowledge.</summary>
    public void Plant(BucketKey key, SiblingSet state) => _disk[key] = state;

    /// <summary>Starts a plain write with a timeout of five seconds.</summary>
    public CallId Put(int key, Term term, RequestId request = default)
    {
        var write = new WriteRequest { Request = request, Term = term, StartBy = Now.Now + TimeSpan.FromSeconds(5) };
        return Step(call => Replica.OnCoordinate(call, Epoch, KeyOf(key), write, null, Now, Effects));
    }

    /// <summary>Starts a batch in <see cref="First"/> that sets the keys, after a quorum read unless it is skipped.</summary>
    public CallId Batch(int[] keys, bool skipsRead = false, int deadlineSeconds = 6)
    {
        var command = new BatchCall(new RequestId(1, (ulong)_calls + 1), new SetAll(), TimeSpan.FromSeconds(deadlineSeconds))
        {
            KeyIndexes = [.. Enumerable.Range(0, keys.Length)],
            Mandate = new Mandate(First, Settled()),
        };
        var batch = new CommandBatch(
            [.. keys.Select(key => new BatchKey(KeyOf(key)) { NeedsQuorumRead = !skipsRead })], BucketDefinition.Default(3),
            [command]);
        return Step(call => Replica.OnBatch(call, Epoch, batch, Now, Effects));
    }

    public CallId Merge(int key, SiblingSet set, Term term = default) =>
        Step(call => Replica.OnMerge(call, Epoch, KeyOf(key), set, null, Now, Effects, new Replicated(term, [])));

    public void Decide(CallId write, ProposalVerdict verdict) =>
        Step(_ => Replica.OnVerdict(Minted(write).Proposal!, verdict, Now, Effects));

    /// <summary>Runs an event with a new call id, and completes the loads that it causes.</summary>
    public CallId Step(Action<CallId> step)
    {
        var call = new CallId(++_calls);
        step(call);
        for (; _loadedUpTo < Effects.Count; _loadedUpTo++)
        {
            if (Effects[_loadedUpTo] is ReplicaEffect.Load(var key))
                Replica.OnLoaded(key, new LoadResult(_disk.GetValueOrDefault(key, SiblingSet.Empty)), Now, Effects);
        }
        return call;
    }

    public void CompleteStores()
    {
        for (; _storedUpTo < Effects.Count; _storedUpTo++)
        {
            if (Effects[_storedUpTo] is not ReplicaEffect.Store store) continue;
            _disk[store.Key] = store.Set;
            if (!store.HasMoreInBatch) Step(_ => Replica.OnStored(store.Ticket, Now, Effects));
        }
    }

    public ReplicaEffect.Minted Minted(CallId call) => Of<ReplicaEffect.Minted>().Single(minted => minted.Call == call);

    public bool IsAcknowledged(CallId call) => Of<ReplicaEffect.Stored>().Exists(stored => stored.Call == call);

    public Refusal RefusalOf(CallId call) =>
        Of<ReplicaEffect.Refused>().SingleOrDefault(refused => refused.Call == call)?.Refusal ?? Refusal.None;

    public List<T> Of<T>() where T : ReplicaEffect => [.. Effects.OfType<T>()];

    private sealed class SetAll : IKeyFunction
    {
        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
        {
            changes.Fill(new KeyContent(true, new byte[] { 1 }, 0));
            return new byte[1];
        }
    }
}

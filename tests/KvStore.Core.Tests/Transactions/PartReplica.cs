using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Objects;
using KvStore.Core.Transactions;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Transactions;

/// <summary>A real replica with user keys and their parts, on a disk that stores at once. States pass the codec.</summary>
internal sealed class PartReplica : IPageStore
{
    public static readonly RingEpoch Epoch = new(1, 1);

    private readonly Dictionary<BucketKey, SiblingSet> _disk = [];
    private readonly Dictionary<(Key Name, long Page), byte[]> _pages = [];
    private readonly ReplicaOptions _options;
    private uint _incarnations;

    public PartReplica(NodeId node, ReplicaOptions? options = null)
    {
        Holder = node;
        _options = options ?? new ReplicaOptions();
        Start(ReplicaMeta.New with { Fence = Epoch }, isClean: false);
    }

    public NodeId Holder { get; }

    public bool HasRenames { get; init; } = true;

    /// <summary>Returns the replica from which a fetch reads; null if it is unreachable.</summary>
    public Func<NodeId, PartReplica?> Reach { get; set; } = _ => null;

    /// <summary>The number of fetches that have begun.</summary>
    public int Fetches { get; private set; }

    /// <summary>The pages that were read, or looked for.</summary>
    public HashSet<(Key Name, long Page)> PagesRead { get; } = [];

    public IEnumerable<(Key Name, long Page)> Pages => _pages.Keys;

    public Replica Replica { get; private set; } = null!;

    public BucketDefinition Bucket { get; set; } = BucketDefinition.Default(3) with { CreatedAt = Epoch };

    /// <summary>The effects of the last step.</summary>
    public List<ReplicaEffect> Effects { get; } = [];

    public ReplicaTime Now { get; set; } = new(TimeSpan.FromSeconds(1), 1_000_000);

    public BucketKey[] Keys => [.. _disk.Keys.Order()];

    public PreparedPart[] Parts => [.. Replica.Reserved.All];

    public SiblingSet State => StateOf(SomeKey);

    public SiblingSet StateOf(BucketKey key) => _disk.GetValueOrDefault(key, SiblingSet.Empty);

    public CellMap CellsOf(BucketKey key) => StateOf(key).Cells.On(this, key);

    public byte[]? Read(BucketKey key, long page)
    {
        PagesRead.Add((key.Key, page));
        return _pages.GetValueOrDefault((key.Key, page));
    }

    public void Restart(bool isClean)
    {
        var earlier = Replica.Meta.Tenure!.Value;
        Start(Replica.Meta, isClean);
        var highest = _disk.Values.Select(state => state.Context[earlier]).DefaultIfEmpty().Max();
        if (!isClean && highest > 0) Step(() => Replica.OnRecovered(earlier, highest, Effects));
    }

    public CommandBatch Prepare(ulong id, Func<KeyContent, KeyContent?> command, PartReplica? reads = null, int round = 1) =>
        Run(TestPart.Prepare(id, command, round), reads);

    public CommandBatch Finish(ulong id, TransactionDecision decision, PartReplica? reads = null) =>
        Run(TestPart.Finish(id, decision), reads);

    /// <summary>Runs one call as the leader, after a read of another primary.</summary>
    public CommandBatch Run(IKeyFunction function, PartReplica? reads = null)
    {
        Assert.Equal(Refusal.None, TryRun(function, reads, out var batch));
        return batch;
    }

    public Refusal TryRun(IKeyFunction function, PartReplica? reads, out CommandBatch ran)
    {
        var names = (function as PartStep)?.Keys ?? (function as IPartFunction)?.Keys.ToArray() ?? [SomeKey];
        var call = new BatchCall(new RequestId(9, 1), function, TimeSpan.MaxValue)
        {
            KeyIndexes = [.. Enumerable.Range(0, names.Length)],
        };
        var keys = names.Select(name => new BatchKey(name)
        {
            NeedsQuorumRead = true,
            PeerStates = reads is null ? [] : [reads.StateOf(name)],
            ReservedBy = reads?.Replica.Reserved.MarksOf(name) ?? [],
        });
        var batch = ran = new CommandBatch([.. keys], Bucket, [call]);
        return Step(() => Replica.OnBatch(CallId.None, Replica.Fence, batch, Now, Effects));
    }

    public Refusal Receive(ImmutableArray<KeyState> states, Term term = default)
    {
        var sent = states.Select(one => one with { Set = Travel(one.Set) }).ToArray();
        var from = new Replicated(term, []);
        return Step(() =>
        {
            if (sent is [var only]) Replica.OnMerge(CallId.None, Replica.Fence, only.Key, only.Set, null, Now, Effects, from);
            else if (sent.Length > 1) Replica.OnMergeMultiKey(CallId.None, Replica.Fence, [.. sent], null, from, Now, Effects);
        });
    }

    /// <summary>Sends one key as anti-entropy does, and forgets it if the peer takes it for reaped.</summary>
    public void Push(BucketKey key, PartReplica peer)
    {
        peer.Receive([new(key, StateOf(key))]);
        if (peer.StateOf(key).IsEmpty) Step(() => Replica.OnForget(CallId.None, Epoch, key, StateOf(key).Hash, Now, Effects));
    }

    /// <summary>Pushes all keys, after which the peer raises its watermarks.</summary>
    public void PushAll(PartReplica peer)
    {
        var claim = Replica.SeenClaim;
        foreach (var key in Keys) Push(key, peer);
        peer.Step(() => peer.Replica.OnExchangeCompleted(Holder, claim, [], peer.Effects));
    }

    public Refusal Step(Action step)
    {
        Effects.Clear();
        step();
        for (var i = 0; i < Effects.Count; i++) Perform(Effects[i]);
        return Effects.OfType<ReplicaEffect.Refused>().LastOrDefault()?.Refusal ?? Refusal.None;
    }

    private static SiblingSet Travel(SiblingSet state)
    {
        Assert.True(SiblingSetCodec.TryRead(TestReplica.Encode(state), out var read));
        return read;
    }

    private void Start(ReplicaMeta meta, bool isClean)
    {
        Replica = new Replica(Partition, meta, isClean, new HashTree(1, isComplete: false), _options) { Pages = this };
        Replica.Reserved.Load([.. _disk.Select(stored => (stored.Key, stored.Value))]);
        Step(() => Replica.Start(Effects));
    }

    private void Perform(ReplicaEffect effect)
    {
        if (effect is ReplicaEffect.Load load) Replica.OnLoaded(load.Key, new LoadResult(StateOf(load.Key)), Now, Effects);
        if (effect is ReplicaEffect.ExtendLease lease) Replica.OnLeaseExtended(lease.Incarnation, lease.End);
        if (effect is ReplicaEffect.BeginIncarnation begin)
            Replica.OnIncarnationBegun(Incarnation.Of(Holder, 1, ++_incarnations), begin.LeaseBlock, Now, Effects);
        if (effect is ReplicaEffect.Fetch fetch) Drive(fetch.Cells);
        if (effect is ReplicaEffect.WritePages write) Write(write.Pages);
        if (effect is not ReplicaEffect.Store store) return;
        if (store.Pages is { } pages) Write(pages);
        if (store.Set.IsEmpty) _disk.Remove(store.Key);
        else _disk[store.Key] = Travel(store.Set);
        if (!store.HasMoreInBatch) Replica.OnStored(store.Ticket, Now, Effects);
    }

    private void Drive(CellFetch fetch)
    {
        Fetches++;
        for (var step = fetch.Next(); step is not FetchStep.Done; step = fetch.Next())
        {
            if (step is FetchStep.Write write) Write(write.Pages);
            if (step is not FetchStep.Query query || Ask(fetch, query)) continue;
            Replica.OnFetchFailed(fetch, Now, Effects);
            return;
        }
        Replica.OnFetched(fetch, Now, Effects);
    }

    private bool Ask(CellFetch fetch, FetchStep.Query query)
    {
        if (Reach(query.Holder) is not { } holder) return false;
        var cells = holder.CellsOf(fetch.Key);
        return fetch.OnAnswer(holder.StateOf(fetch.Key), cells.IsLarge ? CellSource.Answer(cells, query.Queries) : []);
    }

    private void Write(PageBatch batch)
    {
        foreach (var (name, first, end) in batch.DeletedRanges)
        {
            foreach (var page in _pages.Keys.Where(one => one.Name == name && one.Page >= first && one.Page < end).ToList())
                _pages.Remove(page);
        }
        foreach (var (name, page, bytes) in batch.Pages)
        {
            if (bytes is null) _pages.Remove((name, page));
            else _pages[(name, page)] = bytes;
        }
    }
}

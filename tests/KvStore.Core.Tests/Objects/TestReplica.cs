using System.Text;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Objects;

/// <summary>
/// A real replica with one key, on a disk that stores immediately. Everything that it stores or receives passes through the
/// codec.
/// </summary>
internal sealed class TestReplica : IPageStore
{
    public static readonly RingEpoch Epoch = new(1, 1);

    private static readonly BucketDefinition Bucket = new(BucketName.Default, Epoch, BucketPolicy.Siblings, Quorum.Default, null);

    private readonly TestReplicaSet _all;
    private ulong _calls;
    private bool _isUnreadable;

    public TestReplica(TestReplicaSet all, NodeId node, ReplicaMeta meta, ReplicaOptions options)
    {
        _all = all;
        Holder = node;
        Replica = new Replica(Partition, meta with { Fence = Epoch }, stoppedCleanly: false, new HashTree(1), options)
        {
            Pages = this,
            ReadCached = _ => _isUnreadable ? null : State,
        };
        Replica.Start(Effects);
        Replica.OnIncarnationBegun(FirstOf(node), options.LeaseBlock, Now, Effects);
    }

    public NodeId Holder { get; }

    public bool HasRanges => _all.HasRanges;

    public Replica Replica { get; }

    /// <summary>The effects of the last step.</summary>
    public List<ReplicaEffect> Effects { get; } = [];

    public Dictionary<long, byte[]> Pages { get; } = [];

    public HashSet<long> PagesRead { get; } = [];

    public SiblingSet State { get; private set; } = SiblingSet.Empty;

    /// <summary>The number of cells and checksums fetched from other primaries.</summary>
    public int Fetched { get; private set; }

    /// <summary>The number of steps after which a fetch stalls.</summary>
    public int FetchSteps { get; set; } = int.MaxValue;

    public long ClockAhead { get; set; }

    public MajorityTime Majority { get; set; }

    public ReplicaTime Now => new(TimeSpan.FromMilliseconds(_all.Wall), _all.Wall + ClockAhead) { Majority = Majority };

    public Refusal Refusal => Effects.OfType<ReplicaEffect.Refused>().LastOrDefault()?.Refusal ?? Refusal.None;

    /// <summary>The state with all its cells in memory.</summary>
    public SiblingSet Whole => State.With(CellMap.Of(type => [.. Cells.All(type)]));

    public CellMap Cells => State.Cells.On(this, SomeKey);

    public KeyContent Content => KeyContent.Of(State.With(Cells), ConflictPolicy.Siblings, Now.WallMilliseconds);

    /// <summary>A string's text, a list's elements, or names with their values; null for no key.</summary>
    public string? Shown => Content switch
    {
        { Members: { Type: ObjectType.List } list } => string.Join(' ', list.From(0).Select(member => Text(member.Value))),
        { Members: { } members } =>
            string.Join(' ', members.From(0).Select(member => $"{Text(member.Name)}={Text(member.Value)}")),
        { Exists: true } content => Text(content.Bytes),
        _ => null,
    };

    public static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    public static string Text(ReadOnlyMemory<byte> bytes) => Encoding.Latin1.GetString(bytes.Span);

    public static byte[] Encode(SiblingSet state)
    {
        var bytes = new byte[SiblingSetCodec.MaxSize(state)];
        return bytes[..SiblingSetCodec.Write(bytes, state)];
    }

    /// <summary>Encodes a state's fields, whatever bytes it has kept.</summary>
    public static byte[] EncodeAnew(SiblingSet state) => Encode(SiblingSet.Of(state.Context, state.Siblings).With(state.Cells));

    public byte[]? Read(BucketKey key, long page)
    {
        if (page != PageClaims.Page) PagesRead.Add(page);
        return Pages.GetValueOrDefault(page);
    }

    /// <summary>Runs one batch, and returns the state that it sends to the other primaries.</summary>
    public SiblingSet Run(params Func<KeyContent, KeyContent?>[] commands) =>
        Batch(commands).States is [var sent] ? sent.Set : State;

    public CommandBatch Batch(params Func<KeyContent, KeyContent?>[] commands) => Batch(mandate: null, commands);

    public CommandBatch Batch(Mandate? mandate, params Func<KeyContent, KeyContent?>[] commands)
    {
        var commandBatch = new CommandBatch(
            [new(SomeKey)], Bucket,
            [.. commands.Select(
                one => new BatchCall(NextRequest(), new Function(one), TimeSpan.MaxValue) { Mandate = mandate })]);
        Step(call => Replica.OnBatch(call, Epoch, commandBatch, Now, Effects));
        return commandBatch;
    }

    /// <summary>Performs a plain client write, which is a delete without a value. Without a context, it overwrites.</summary>
    public void Put(string? value, SiblingSet? read = null, long expiresAt = 0)
    {
        var write = new WriteRequest
        {
            Request = NextRequest(), Value = Bytes(value ?? ""), IsDelete = value is null, Mode = WriteMode.Overwrite,
            ExpiresAt = expiresAt,
        };
        if (read is not null) write = write with { Mode = WriteMode.WithContext, Context = CausalContext.Of(read) };
        Step(call => Replica.OnCoordinate(call, Epoch, SomeKey, write, null, Now, Effects));
    }

    public void Merge(SiblingSet state) => Step(call => Replica.OnMerge(call, Epoch, SomeKey, Travel(state), null, Now, Effects));

    public void Reap() => Step(call => Replica.OnReap(call, Epoch, SomeKey, State.Hash, Now, Effects));

    public void DamageRecord()
    {
        _isUnreadable = true;
        State = SiblingSet.Empty;
    }

    public void Step(Action<CallId> step)
    {
        Effects.Clear();
        _all.Wall++;
        step(new CallId((long)++_calls));
        for (var i = 0; i < Effects.Count; i++) Perform(Effects[i]);
    }

    /// <summary>
    /// Asserts that the stored pages are exactly those that the record references, and that the indexes match the members.
    /// </summary>
    public void AssertTidy()
    {
        PagesRead.Clear();
        var byName = Members.Of(ObjectType.SortedSet, Whole.Cells).From(0).OrderBy(member => member.Score)
            .Select(member => Text(member.Name));
        Assert.Equal(byName, Members.Of(ObjectType.SortedSet, Cells).ByScoreFrom(0).Select(member => Text(member.Name)));
        var expiring = Whole.Cells.All(ObjectType.Hash).Where(field => field.ExpiresAt != 0).OrderBy(field => field.ExpiresAt);
        Assert.Equal(expiring.Select(field => Text(field.Name)), Cells.ByExpiry.Names().Select(Text));
        Assert.Equal(expiring.LastOrDefault()?.ExpiresAt ?? 0, State.Cells.LatestExpiry);
        Assert.Equal(Pages.Keys.Order(), PagesRead.Order());
        Assert.Equal((State.Hash, State.Cells.Bytes), (Whole.Hash, Whole.Cells.Bytes));
    }

    private static SiblingSet Travel(SiblingSet state)
    {
        Assert.True(SiblingSetCodec.TryRead(Encode(state), out var read));
        Assert.Equal(state.Hash, read.Hash);
        Assert.True(read.Encoded.Bytes.IsEmpty || read.Encoded.Bytes.Span.SequenceEqual(EncodeAnew(read)));
        return read;
    }

    private RequestId NextRequest() => new(Holder.Low, ++_calls);

    private void Perform(ReplicaEffect effect)
    {
        if (effect is ReplicaEffect.Load) Replica.OnLoaded(SomeKey, new LoadResult(_isUnreadable ? null : State), Now, Effects);
        if (effect is ReplicaEffect.WritePages write) Write(write.Pages);
        if (effect is ReplicaEffect.PageLost) Replica.OnPageLost(SomeKey, Now, Effects);
        if (effect is ReplicaEffect.Fetch fetch) Drive(fetch.Cells);
        if (effect is not ReplicaEffect.Store store) return;
        if (store.Pages is { } pages) Write(pages);
        _isUnreadable = false;
        State = Travel(store.Set);
        Replica.OnStored(store.Ticket, Now, Effects);
    }

    public void Drive(CellFetch fetch)
    {
        for (var left = FetchSteps; left > 0; left--)
        {
            var step = fetch.Next();
            if (step is FetchStep.Write write)
            {
                Write(write.Pages);
                continue;
            }
            if (step is not FetchStep.Query ask) Replica.OnFetched(fetch, Now, Effects);
            else if (Ask(fetch, ask)) continue;
            else Replica.OnFetchFailed(fetch, Now, Effects);
            return;
        }
    }

    private bool Ask(CellFetch fetch, FetchStep.Query ask)
    {
        var holder = _all.Named(ask.Holder);
        var pieces = holder.State.Cells.IsLarge ? CellSource.Answer(holder.Cells, ask.Queries) : [];
        Fetched += pieces.Sum(piece => 1 + (piece.Cells?.Length ?? 0));
        return fetch.OnAnswer(holder.State, pieces);
    }

    private void Write(PageBatch batch)
    {
        foreach (var (_, from, end) in batch.DeletedRanges)
        {
            var deleted = Pages.Keys.Where(page => page >= from && page < end).ToList();
            if (end != long.MaxValue) Assert.Equal(end - from, deleted.Count);
            foreach (var page in deleted) Pages.Remove(page);
        }
        foreach (var (_, page, bytes) in batch.Pages)
        {
            if (bytes is null) Pages.Remove(page);
            else Pages[page] = bytes;
        }
    }

    private sealed class Function(Func<KeyContent, KeyContent?> command) : IKeyFunction
    {
        public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> made, ReplicaTime time)
        {
            made[0] = command(found[0]);
            return new byte[1];
        }
    }
}

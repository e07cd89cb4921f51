using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>One client write. Its id identifies its value, and its past is the set of writes that its client had read.</summary>
internal sealed record WriteRecord(RequestId Id, BucketKey Key, bool IsDelete, HashSet<RequestId> Past, TimeSpan Started)
{
    /// <summary>The context that its client had read: the events that it replaces on every replica.</summary>
    public VersionVector Context { get; init; } = VersionVector.Empty;

    /// <summary>
    /// Whether it supersedes the state of its coordinating replica, even the part that its client has not seen. That state is
    /// added to its past when it is minted.
    /// </summary>
    public bool Supersedes { get; init; }

    /// <summary>Each dot that it was assigned, with the minting process and the replica's resulting state.</summary>
    public List<(Dot Dot, (NodeId Node, int Life) By, SiblingSet After)> Mints { get; } = [];

    /// <summary>The expiry time in milliseconds; 0 for never.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>Whether the write is a delete or has expired.</summary>
    public bool IsDeadAt(TimeSpan now) => IsDelete || (ExpiresAt != 0 && ExpiresAt <= now.TotalMilliseconds);

    public TimeSpan? Acked { get; set; }

    public bool NotDone { get; set; }

    /// <summary>Whether any attempt may have been applied.</summary>
    public bool MaybeDone { get; set; }

    /// <summary>The nodes that gave it a dot.</summary>
    public HashSet<NodeId> Minters { get; } = [];

    public bool MintedBy(NodeId node) => Minters.Contains(node);

    /// <summary>
    /// Whether it replaced the version with this dot, in a state that knows these events. A retry minted by a process that had
    /// not seen the first attempt replaces only that replica's state, so each dot of the write is considered separately, once a
    /// state has it.
    /// </summary>
    public bool HasReplaced(Dot dot, VersionVector known) =>
        Context.Covers(dot)
        || (Supersedes && Mints.Any(mint => (Mints.Count == 1 || known.Covers(mint.Dot)) && IsGone(dot, mint.After)));

    /// <summary>Whether a state has seen this version and no longer contains it.</summary>
    public static bool IsGone(Dot dot, SiblingSet from) => from.Context.Covers(dot) && !from.Contains(dot);
}

/// <summary>One completed read.</summary>
internal sealed record ReadRecord(
    BucketKey Key, TimeSpan Started, TimeSpan Ended, bool Strict, bool Monotonic, bool Final, SiblingSet State,
    HashSet<RequestId> Shown)
{
    public HashSet<RequestId> Seen { get; } = State.Siblings.ToArray().Select(sibling => sibling.Request).ToHashSet();
}

/// <summary>The clients' operations and results, and every dot that was ever stored.</summary>
internal sealed class History
{
    private readonly Dictionary<Dot, RequestId> _dots = [];
    private readonly Dictionary<(NodeId Node, BucketKey Key), HashSet<Dot>> _reached = [];
    private int _discards;

    public Dictionary<RequestId, WriteRecord> Writes { get; } = [];

    public List<ReadRecord> Reads { get; } = [];

    public List<string> Violations { get; } = [];

    /// <summary>
    /// Checks a state that is being stored: no dot identifies two writes, and every value was written by a client.
    /// </summary>
    public void OnStored(BucketKey key, SiblingSet set)
    {
        foreach (var sibling in set.Siblings)
        {
            if (!_dots.TryAdd(sibling.Dot, sibling.Request) && _dots[sibling.Dot] != sibling.Request)
                Violations.Add($"I5: dot {sibling.Dot} names {_dots[sibling.Dot]} and {sibling.Request}");
            if (!Writes.TryGetValue(sibling.Request, out var write) || write.Key != key)
                Violations.Add($"I2: {sibling} was never written to {key}");
            else if (!sibling.IsTombstone && write.ExpiresAt == 0
                && BitConverter.ToUInt64(sibling.Value.Span) != sibling.Request.Sequence)
                Violations.Add($"I2: {sibling} does not carry what {sibling.Request} wrote");
        }
    }

    public void OnRead(BucketKey key, TimeSpan started, TimeSpan ended, SimOptions options, bool final, GetOutcome outcome)
    {
        var shown = SiblingView.Shown(outcome.State, options.Policy, (long)ended.TotalMilliseconds)
            .Select(sibling => sibling.Request).ToHashSet();
        Reads.Add(new ReadRecord(key, started, ended, options.Strict || final, options.Monotonic, final, outcome.State, shown));
    }

    /// <summary>Records that a state reached a node, by any route.</summary>
    public void OnReached(NodeId node, BucketKey key, SiblingSet set) =>
        ReachedAt(node, key).UnionWith(set.Siblings.ToArray().Select(sibling => sibling.Dot));

    /// <summary>
    /// Records that a write received a dot. A superseding write may have replaced only versions that had already reached the
    /// replica, regardless of the state's clock.
    /// </summary>
    public void OnMinted(SimNode at, BucketKey key, RequestId request, Dot dot, SiblingSet after)
    {
        var node = at.Id;
        var write = Writes[request];
        write.Minters.Add(node);
        // An attempt that is recognized as a repetition replaces nothing more.
        var first = write.Mints.FindIndex(mint => mint.Dot == dot);
        write.Mints.Add((dot, (node, at.Life), first < 0 ? after : write.Mints[first].After));
        _dots.TryAdd(dot, request);
        if (write.Supersedes && first < 0)
        {
            var gone = ReachedAt(node, key).Where(other => WriteRecord.IsGone(other, after));
            write.Past.UnionWith(gone.Select(other => _dots[other]).Where(other => other != request));
        }

        ReachedAt(node, key).Add(dot);
    }

    /// <summary>Records that a leader has discarded a proposed state. Its process no longer knows the write's dot.</summary>
    public void OnDiscarded(NodeId leader, RequestId request, Dot dot, Proposal proposal)
    {
        var mints = Writes[request].Mints;
        var index = mints.FindLastIndex(mint => mint.Dot == dot && mint.By.Node == leader);
        if (!proposal.MayHaveSpread)
        {
            mints.RemoveAt(index);
            return;
        }
        mints[index] = mints[index] with { By = (NodeId.None, ++_discards) };
    }

    private HashSet<Dot> ReachedAt(NodeId node, BucketKey key) =>
        _reached.TryGetValue((node, key), out var dots) ? dots : _reached[(node, key)] = [];

    /// <summary>
    /// Returns the versions in a read that this write should have replaced. A retry at a process that did not remember the first
    /// attempt has its own dot. A writer that saw only one of the two dots leaves the other, like any write that it has not seen.
    /// </summary>
    public IEnumerable<RequestId> Replaced(ReadRecord read, WriteRecord write) => read.State.Siblings.ToArray()
        .Where(sibling => write.Past.Contains(sibling.Request) && read.Shown.Contains(sibling.Request))
        .Where(sibling => OfOneProcess(sibling).Any(dot => write.HasReplaced(dot, read.State.Context)))
        .Select(sibling => sibling.Request);

    /// <summary>
    /// Returns the version's dot, and any dots that the minting process had earlier assigned to or found for the same write;
    /// there should be none.
    /// </summary>
    private IEnumerable<Dot> OfOneProcess(Sibling sibling)
    {
        var mints = Writes[sibling.Request].Mints;
        var minted = mints.FindIndex(mint => mint.Dot == sibling.Dot);
        return mints.Take(minted).Where(mint => mint.By == mints[minted].By).Select(mint => mint.Dot).Append(sibling.Dot);
    }

    /// <summary>Returns these writes and their causal past.</summary>
    public HashSet<RequestId> Closure(IEnumerable<RequestId> seen)
    {
        var past = new HashSet<RequestId>();
        var todo = new Stack<RequestId>(seen);
        while (todo.TryPop(out var id))
        {
            if (!past.Add(id) || !Writes.TryGetValue(id, out var write))
                continue;
            foreach (var older in write.Past)
                todo.Push(older);
        }

        return past;
    }
}

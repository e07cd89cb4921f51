using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Links;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// The initiating side of one anti-entropy exchange. It compares the trees of two replicas from the root down, rechecks the
/// differing leaves after a delay, compares their keys, and then pushes and pulls only the states that differ. A fill
/// only pulls, and so does the rest of an exchange whose peer has not stored a push.
/// <para>Not thread-safe. One driver owns it, passes it the replies one at a time, and calls <see cref="OnTimeout"/> when a reply
/// is late.</para>
/// <para>Invariants: (1) watermarks are raised only after every differing state of the peer is stored, and only to the seen claim
/// that the peer made before the first comparison; (2) traffic grows with the difference, not with the data size; (3) memory
/// holds at most the keys of one listing and the states of about one message, even if the peer has far more keys than this
/// side; (4) events after End are ignored; (5) a fill changes neither the keys nor the watermarks of its source.</para>
/// <para>Based on DeCandia et al., "Dynamo" (2007), section 4.7, and Riak's tictac trees.</para>
/// </summary>
internal sealed class ExchangeSession
{
    /// <summary>Each state becomes a call to the replica, ahead of the requests of clients.</summary>
    private const int MaxStatesPerMerge = 2048;

    private readonly RingEpoch _epoch;
    private readonly HashTree _tree;
    private readonly SeenClaim _seenClaim;
    private readonly ExchangeOptions _options;
    private readonly Queue<(int Level, int Index)> _toCompare = new();
    private readonly SortedSet<int> _leaves = [];
    private readonly Queue<BucketKey> _toPush = new();
    private readonly Queue<BucketKey> _toPull = new();
    private readonly Queue<KeyState> _read = new();
    private readonly Queue<KeyState> _pulled = new();
    private readonly Dictionary<BucketKey, ulong> _pushedHashes = [];
    private SeenClaim? _byPeer;
    private LeafKeys? _listed;
    private ListedSizes _sizes = ListedSizes.None;
    private int[] _page = [];
    private List<BucketKey> _pulling = [];
    private KeyRange? _remainingRange;
    private int _leafLevel;
    private int _requestedCount;
    private int _step;
    private ulong _responder;
    private int _awaitedStep;
    private bool _awaitsRecheck;
    private bool _isRecheck;
    private bool _ended;
    private bool _awaitsPushed;
    private bool _hasPushFailed;
    private bool _hasNoFailures = true;
    private long _readBytes;
    private long _sent;
    private long _received;

    /// <param name="epoch">The epoch of the ring in which the two replicas are peers. The local replica has confirmed its
    /// fence.</param>
    /// <param name="tree">The local replica's live tree. It must be complete.</param>
    /// <param name="seenClaim">The local replica's seen claim, read before this exchange.</param>
    /// <param name="options">The size limits and timing.</param>
    public ExchangeSession(RingEpoch epoch, HashTree tree, SeenClaim seenClaim, ExchangeOptions options)
    {
        _epoch = epoch;
        _tree = tree;
        _seenClaim = seenClaim;
        _options = options;
    }

    /// <summary>The round trip to the peer. A longer one puts more tree nodes into each message.</summary>
    public TimeSpan RoundTrip { get; set; }

    /// <summary>Null if the local replica has no leaf index.</summary>
    public LeafLookups? Lookups { get; init; }

    /// <summary>
    /// Whether the local replica has had no write for the recheck delay. Differences are then unlikely to be writes in flight,
    /// and are repaired at once.
    /// </summary>
    public bool IsIdle { get; init; }

    public Recheck Recheck { get; init; }

    /// <inheritdoc cref="ExchangeMessage.Open.IsFill"/>
    public bool IsFill { get; init; }

    /// <summary>Whether the local replica is a new primary, which must learn of every key that the peer has reaped.</summary>
    public bool IsUnfilled { get; init; }

    /// <summary>Whether the local disk is full, so that the keys that only the peer has would be refused.</summary>
    public bool IsDiskFull { get; set; }

    private bool OnlyPulls => IsFill || _hasPushFailed;

    private int Scale => LinkWindow.Scale(RoundTrip, milliseconds: 1, most: 64);

    /// <summary>A new primary differs by more than the writes in flight, and its move waits for it.</summary>
    private bool NeedsRecheck => !_isRecheck && !IsFill && WantsRecheck;

    private bool WantsRecheck => Recheck == Recheck.AfterRecentWrite ? !IsIdle : Recheck == Recheck.Always;

    private int MaxStates => _options.StatesPerMessage * _options.ReadsPerMessage;

    /// <summary>Whether the next push has room for the states of another read.</summary>
    private bool CanReadMore =>
        _toPush.Count > 0 && _read.Count + _options.StatesPerMessage <= MaxStates && _sizes.Of(_toPush.Peek()) < RoomInPush;

    private long RoomInPush => _options.BytesPerMessage - _readBytes;

    public void Start(List<ExchangeEffect> effects)
    {
        // The source of a fill is sent no write. If its watermarks covered them, it would drop them as reaped.
        var claim = IsFill ? SeenClaim.None : _seenClaim;
        if (_tree.IsComplete)
            Send(new ExchangeMessage.Open(_epoch, _tree.Depth, _tree.Root, claim) { IsFill = IsFill }, effects);
        else
            End(ExchangeEnd.TreeIncomplete, effects);
    }

    /// <summary>Handles a reply from the peer.</summary>
    public void OnMessage(ExchangeMessage message, List<ExchangeEffect> effects)
    {
        if (_ended || message.Step != _awaitedStep)
            return;
        _awaitedStep = 0;
        if (!_tree.IsComplete)
        {
            End(ExchangeEnd.TreeIncomplete, effects);
            return;
        }

        switch (message)
        {
            case ExchangeMessage.Opened opened:
                OnOpened(opened, effects);
                break;
            case ExchangeMessage.Declined declined:
                End(declined.Reason, effects);
                break;
            case ExchangeMessage.Sums sums:
                OnSums(sums, effects);
                break;
            case ExchangeMessage.Listed listed:
                CompareKeys(listed, effects);
                break;
            case ExchangeMessage.Pushed pushed:
                OnPushed(pushed, effects);
                break;
            case ExchangeMessage.Pulled pulled:
                OnPulled(pulled, effects);
                break;
            case ExchangeMessage.Failed when _awaitsPushed && !IsUnfilled:
                OnPushFailed(effects);
                break;
            default:
                End(ExchangeEnd.Failed, effects);
                break;
        }
    }

    /// <summary>Compares the differing leaves again after the recheck delay.</summary>
    public void OnRecheck(List<ExchangeEffect> effects)
    {
        if (_ended || !_awaitsRecheck)
            return;
        _awaitsRecheck = false;
        _isRecheck = true;
        var parents = _leaves.Select(leaf => leaf / HashTree.Fanout).Distinct();
        foreach (var parent in parents)
            _toCompare.Enqueue((_leafLevel - 1, parent));
        _leaves.Clear();
        CompareMore(effects);
    }

    /// <summary>Handles the keys that storage listed.</summary>
    public void OnListed(LeafKeys listed, List<ExchangeEffect> effects)
    {
        if (_ended || _remainingRange is not { } range)
            return;

        // A block is found damaged, and this replica then stores a write behind it. The listing misses that write. If the peer's
        // watermarks rose over it, the peer would report it as reaped, and the other replicas would delete it.
        if (listed.HasHoles)
            _hasNoFailures = false;
        _listed = listed;
        if (listed.Through is { } last)
        {
            // The local keys after this one are unknown. If they counted as compared, the peer's watermarks would cover writes
            // that it lacks.
            Invariant.Check(range.Contains(last), "a listing stops within its range");
            range = range with { Through = last };
            _remainingRange = range;
        }

        var marks = listed.Entries.Select(HashTree.MarkOf).ToList();
        Send(new ExchangeMessage.GetKeys(_leafLevel, _page, range, _options.KeysPerMessage, marks), effects);
    }

    /// <summary>Handles the states that storage read; null if one of them was unreadable.</summary>
    public void OnRead(IReadOnlyList<KeyState>? states, List<ExchangeEffect> effects)
    {
        if (_ended)
            return;
        if (states is null || states.Count < _requestedCount)
            _hasNoFailures = false;
        foreach (var state in states ?? [])
            _read.Enqueue(state);
        _readBytes += states?.Sum(StateBatchLimit.SizeOf) ?? 0;
        MoveStates(effects);
    }

    /// <summary>Handles the result of merging and storing the peer's states; null if that failed.</summary>
    public void OnMerged(IReadOnlyList<KeyState>? held, List<ExchangeEffect> effects)
    {
        if (_ended)
            return;
        _hasNoFailures &= held is not null;
        MoveStates(effects);
    }

    /// <summary>Ends the exchange because a reply is overdue.</summary>
    public void OnTimeout(List<ExchangeEffect> effects)
    {
        if (!_ended)
            End(ExchangeEnd.Timeout, effects);
    }

    private void OnOpened(ExchangeMessage.Opened opened, List<ExchangeEffect> effects)
    {
        _byPeer = opened.SeenClaim;
        _responder = opened.Responder;
        _leafLevel = Math.Min(_tree.Depth, opened.Depth);
        if (opened.Root != _tree.Root)
            _toCompare.Enqueue((0, 0));
        CompareMore(effects);
    }

    /// <summary>Requests the children of the next tree nodes. When none are left, continues with the differing leaves.</summary>
    private void CompareMore(List<ExchangeEffect> effects)
    {
        if (_toCompare.TryPeek(out var first))
        {
            var parents = new List<int>();
            var most = _options.NodesPerMessage * Scale;
            while (parents.Count < most && _toCompare.TryPeek(out var next) && next.Level == first.Level)
                parents.Add(_toCompare.Dequeue().Index);
            Send(new ExchangeMessage.GetSums(first.Level, parents), effects);
        }
        else if (_leaves.Count > 0 && NeedsRecheck)
        {
            _awaitsRecheck = true;
            effects.Add(new ExchangeEffect.StartRecheck(_options.SecondLookAfter));
        }
        else
        {
            NextPage(effects);
        }
    }

    private void OnSums(ExchangeMessage.Sums sums, List<ExchangeEffect> effects)
    {
        if (sums.Level >= _leafLevel || sums.Children.Count != sums.Parents.Count * HashTree.Fanout)
        {
            End(ExchangeEnd.Failed, effects);
            return;
        }

        for (var i = 0; i < sums.Children.Count; i++)
        {
            var index = sums.Parents[i / HashTree.Fanout] * HashTree.Fanout + i % HashTree.Fanout;
            if (_tree.Sum(sums.Level + 1, index) == sums.Children[i])
                continue;
            if (sums.Level + 1 == _leafLevel)
                _leaves.Add(index);
            else
                _toCompare.Enqueue((sums.Level + 1, index));
        }

        CompareMore(effects);
    }

    /// <summary>
    /// Lists the next keys of the current leaves, first locally and then on the peer, or moves on to the next leaves. The
    /// exchange is complete when no leaves are left. The local number of keys does not predict the peer's.
    /// </summary>
    private void NextPage(List<ExchangeEffect> effects)
    {
        if (_remainingRange is null && _leaves.Count == 0)
        {
            Finish(effects);
            return;
        }

        if (_remainingRange is null)
        {
            _page = [.. _leaves.Take(LeavesOfNextPage())];
            _leaves.ExceptWith(_page);
            _remainingRange = KeyRange.All;
        }

        effects.Add(new ExchangeEffect.ListKeys(_leafLevel, _page, _remainingRange.Value, _options.KeysPerMessage));
    }

    /// <summary>A pass costs the same for any number of leaves, so it takes as many as possible.</summary>
    private int LeavesOfNextPage() => Lookups is { } lookups && lookups.AreCheaper(_leaves.Count, _leafLevel)
        ? Math.Min(lookups.LeavesPerStep(_leafLevel), _options.LeavesPerPage)
        : _options.LeavesPerPage;

    /// <summary>
    /// Queues a push for keys that the peer lacks or has in another state, and a pull for keys that only the peer has. If either
    /// side stopped at its limit, the next comparison resumes from there.
    /// </summary>
    private void CompareKeys(ExchangeMessage.Listed theirs, List<ExchangeEffect> effects)
    {
        if (_listed is null || _remainingRange is not { } range
            || theirs.Missing.Any(index => index < 0 || index >= _listed.Entries.Count)
            || (theirs.Through is { } last && !range.Contains(last)))
        {
            End(ExchangeEnd.Failed, effects);
            return;
        }

        var compared = new KeyRange(range.After, theirs.Through ?? range.Through);
        _remainingRange = compared.Through is null ? null : new KeyRange(compared.Through, null);
        var missing = theirs.Missing.Where(index => compared.Contains(_listed.Entries[index].Key)).ToList();
        _sizes = new ListedSizes(_listed, missing);
        var differing = OnlyPulls ? _toPull : _toPush;
        foreach (var index in missing)
            differing.Enqueue(_listed.Entries[index].Key);
        var ours = _listed.Entries.Select(entry => entry.Key).ToHashSet();
        foreach (var entry in theirs.Entries.Where(entry => !ours.Contains(entry.Key)))
        {
            if (IsDiskFull && !IsFill)
                _hasNoFailures = false;
            else
                _toPull.Enqueue(entry.Key);
        }

        _listed = null;
        MoveStates(effects);
    }

    private void MoveStates(List<ExchangeEffect> effects)
    {
        if (_pulled.Count > 0)
        {
            MergePulled(effects);
        }
        else if (_read.Count > 0 && !CanReadMore)
        {
            PushRead(effects);
        }
        else if (_toPush.Count > 0)
        {
            var batch = _sizes.TakeGroup(_toPush, static key => key, _options.StatesPerMessage, RoomInPush);
            _requestedCount = batch.Count;
            effects.Add(new ExchangeEffect.ReadStates(batch) { MessageBytes = _sizes.OfOneMessage(_options.BytesPerMessage) });
        }
        else if (_toPull.Count > 0)
        {
            // The merge of the reply loads the local states of these keys.
            _pulling = _sizes.TakeGroup(_toPull, static key => key, MaxStates, _options.BytesPerMessage);
            Send(new ExchangeMessage.Pull(_pulling), effects);
        }
        else
        {
            NextPage(effects);
        }
    }

    /// <summary>Pushes as many of the states that were read as fit into one message.</summary>
    private void PushRead(List<ExchangeEffect> effects)
    {
        var states = TakeOneMessage(_read, MaxStates);
        _pushedHashes.Clear();
        foreach (var state in states)
            _pushedHashes[state.Key] = state.Set.Hash;
        _sent += states.Count;
        _readBytes -= states.Sum(StateBatchLimit.SizeOf);
        Send(new ExchangeMessage.Push(states), effects);
    }

    /// <summary>
    /// Merges pulled states and requeues the keys that did not fit. A reply must make progress, so this terminates.
    /// </summary>
    private void OnPulled(ExchangeMessage.Pulled pulled, List<ExchangeEffect> effects)
    {
        if (pulled.Rest.Count >= _pulling.Count)
        {
            End(ExchangeEnd.Failed, effects);
            return;
        }

        PullLater(pulled.Rest);
        _received += pulled.States.Count;
        foreach (var state in pulled.States)
            _pulled.Enqueue(state);
        if (IsFill)
            QueueAbsentKeys(pulled);
        _pulling = [];
        MergePulled(effects);
    }

    /// <summary>The source may have reaped a key that it omits. The merge with an empty state then removes it here.</summary>
    private void QueueAbsentKeys(ExchangeMessage.Pulled pulled)
    {
        foreach (var key in _pulling.Except(pulled.States.Select(state => state.Key)).Except(pulled.Rest))
            _pulled.Enqueue(new KeyState(key, SiblingSet.Empty));
    }

    private void MergePulled(List<ExchangeEffect> effects)
    {
        var merge = _sizes.MergeOf(TakeOneMessage(_pulled, MaxStatesPerMerge));
        effects.Add(IsFill ? merge with { SeenBySource = _byPeer!.Watermarks.Join(_byPeer.Origins) } : merge);
    }

    private List<KeyState> TakeOneMessage(Queue<KeyState> states, int most) =>
        Take(states, StateBatchLimit.CountThatFit(states.Take(most), _options.BytesPerMessage));

    private void OnPushed(ExchangeMessage.Pushed pushed, List<ExchangeEffect> effects)
    {
        var merge = new List<KeyState>();
        foreach (var state in pushed.Differing)
        {
            if (!state.Set.IsEmpty)
                merge.Add(state);
            else if (_pushedHashes.TryGetValue(state.Key, out var hash))
                effects.Add(new ExchangeEffect.Forget(state.Key, hash));
        }

        PullLater(pushed.Rest.Where(_pushedHashes.ContainsKey));
        _received += merge.Count;
        if (merge.Count > 0)
            effects.Add(_sizes.MergeOf(merge));
        else
            MoveStates(effects);
    }

    /// <summary>
    /// The peer's disk may be full. This replica still takes the peer's writes, or it could neither become complete nor raise its
    /// watermarks until the peer has space.
    /// </summary>
    private void OnPushFailed(List<ExchangeEffect> effects)
    {
        _hasPushFailed = true;
        _sent -= _pushedHashes.Count;
        PullLater([.. _pushedHashes.Keys, .. _read.Select(state => state.Key), .. _toPush]);
        _read.Clear();
        _toPush.Clear();
        _readBytes = 0;
        MoveStates(effects);
    }

    /// <summary>The keys are copied, because a decoded key would keep its whole message in memory, with the states.</summary>
    private void PullLater(IEnumerable<BucketKey> keys)
    {
        foreach (var key in keys)
            _toPull.Enqueue(key with { Key = Key.Create(key.Key.Memory.ToArray()) });
    }

    private static List<T> Take<T>(Queue<T> queue, int most)
    {
        var batch = new List<T>();
        while (batch.Count < most && queue.Count > 0)
            batch.Add(queue.Dequeue());
        return batch;
    }

    private void Finish(List<ExchangeEffect> effects)
    {
        if (!_hasNoFailures || !_tree.IsComplete)
        {
            End(ExchangeEnd.Failed, effects);
            return;
        }

        // A peer that lacks some of these writes must not raise its watermarks over them.
        if (!_hasPushFailed)
            Send(new ExchangeMessage.Complete(), effects);
        effects.Add(new ExchangeEffect.RaiseWatermarks(_byPeer!));
        End(_hasPushFailed ? ExchangeEnd.Failed : ExchangeEnd.Complete, effects);
    }

    private void End(ExchangeEnd outcome, List<ExchangeEffect> effects)
    {
        _ended = true;
        effects.Add(new ExchangeEffect.End(outcome, _sent, _received));
    }

    private void Send(ExchangeMessage message, List<ExchangeEffect> effects)
    {
        _awaitsPushed = message is ExchangeMessage.Push;
        effects.Add(new ExchangeEffect.Send(message with { Step = _awaitedStep = ++_step, Responder = _responder }));
    }
}

using KvStore.Core.Identity;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// The responding side of one exchange. It replies once to each request and does not track the progress of the comparison. It
/// remembers the initiator's seen claim until the exchange completes.
/// <para>Not thread-safe. One driver owns it, and discards it when the initiator stops sending.</para>
/// </summary>
internal sealed class ExchangeResponder
{
    /// <summary>
    /// A reply to a push gets only this fraction of a message, because it cannot wait for the node's window: two nodes that push
    /// to each other would deadlock. The initiator pulls the states that do not fit.
    /// </summary>
    private const int PushedFraction = 8;

    /// <summary>
    /// Each merge waits for a sync, so it takes as many states as this many reads. With more, the small local states that it
    /// loads could exceed the size of a message.
    /// </summary>
    private const int ReadsPerMerge = 8;

    private readonly HashTree _tree;
    private readonly Func<SeenClaim> _seenClaim;
    private readonly RingEpoch _epoch;
    private readonly ulong _number;
    private readonly ExchangeOptions _options;

    // The initiator sends many keys at once. They are handled in groups, because their states here may be large.
    private Queue<BucketKey> _toRead = [];
    private Queue<KeyState> _toMerge = [];
    private ReplyStates _reply = new(0, needsOne: false);
    private ListedSizes _sizes = ListedSizes.None;

    private Dictionary<BucketKey, ulong> _pushed = [];
    private ExchangeMessage.GetKeys? _keysRequest;
    private SeenClaim? _byInitiator;
    private int _step;
    private bool _isReplyDue;

    /// <param name="tree">The local replica's live tree.</param>
    /// <param name="seenClaim">Returns the local replica's current seen claim.</param>
    /// <param name="epoch">The epoch at which the local replica has confirmed its fence: no older request is in flight.</param>
    /// <param name="number">A random identifier that no other responder of this node has ever used.</param>
    /// <param name="options">The size limits.</param>
    public ExchangeResponder(HashTree tree, Func<SeenClaim> seenClaim, RingEpoch epoch, ulong number, ExchangeOptions options)
    {
        _tree = tree;
        _seenClaim = seenClaim;
        _epoch = epoch;
        _number = number;
        _options = options;
    }

    /// <summary>Whether the local replica is complete. If it ceases to be, its new tree ends the exchange.</summary>
    public bool IsWhole { get; init; }

    /// <summary>Returns whether the local replica is a new primary that is not complete yet.</summary>
    public Func<bool> IsUnfilled { get; init; } = static () => false;

    /// <summary>Handles a request from the initiator.</summary>
    public void OnMessage(ExchangeMessage message, List<ExchangeEffect> effects)
    {
        if (message.Step <= _step || (message is not ExchangeMessage.Open && message.Responder != _number))
            return;
        _step = message.Step;
        _isReplyDue = true;
        switch (message)
        {
            case ExchangeMessage.Open open:
                OnOpen(open, effects);
                break;
            case ExchangeMessage.GetSums get when IsWithinTree(get):
                Reply(new ExchangeMessage.Sums(get.Level, get.Parents, Children(get)), effects);
                break;
            case ExchangeMessage.GetKeys get when get.Level <= _tree.Depth && get.Most > 0:
                _keysRequest = get;
                effects.Add(new ExchangeEffect.ListKeys(get.Level, get.Leaves, get.Range, get.Most));
                break;
            case ExchangeMessage.Push push:
                _pushed = push.States.ToDictionary(state => state.Key, state => state.Set.Hash);
                _toMerge = new(push.States);
                _reply = new(_options.BytesPerMessage / PushedFraction, needsOne: false);
                OnMerged([], effects);
                break;
            case ExchangeMessage.Pull pull:
                _toRead = new(pull.Keys);
                _reply = new(_options.BytesPerMessage, needsOne: true);
                OnRead([], effects);
                break;
            case ExchangeMessage.Complete when _byInitiator is { } seenClaim && _tree.IsComplete:
                OnComplete(seenClaim, effects);
                break;
            default:
                Reply(new ExchangeMessage.Failed(), effects);
                break;
        }
    }

    /// <summary>Handles the keys that storage listed.</summary>
    public void OnListed(LeafKeys listed, List<ExchangeEffect> effects)
    {
        if (_keysRequest is not { Marks: var marks })
            return;
        _keysRequest = null;

        // The initiator would take the listing for complete, and raise its watermarks over writes that it has not received.
        if (listed.HasHoles)
        {
            Reply(new ExchangeMessage.Failed(), effects);
            return;
        }

        var theirs = marks.ToHashSet();
        var ours = listed.Entries.Select(HashTree.MarkOf).ToHashSet();
        var indexes = Enumerable.Range(0, listed.Entries.Count)
            .Where(index => !theirs.Contains(HashTree.MarkOf(listed.Entries[index])))
            .ToList();
        _sizes = new ListedSizes(listed, indexes);
        var differing = indexes.ConvertAll(index => listed.Entries[index]);
        int[] missing = [.. Enumerable.Range(0, marks.Count).Where(index => !ours.Contains(marks[index]))];
        Reply(new ExchangeMessage.Listed(differing, missing, listed.Through), effects);
    }

    /// <summary>Handles the states that storage read; null if one of them was unreadable.</summary>
    public void OnRead(IReadOnlyList<KeyState>? states, List<ExchangeEffect> effects)
    {
        if (states is null)
        {
            Reply(new ExchangeMessage.Failed(), effects);
            return;
        }

        _reply.Add(states);
        var canReadMore = _toRead.Count > 0 && _reply.Rest.Count == 0 && _reply.HasRoomFor(_sizes.Of(_toRead.Peek()));
        if (!canReadMore)
        {
            Reply(new ExchangeMessage.Pulled(_reply.Fit, [.. _reply.Rest, .. _toRead]), effects);
            return;
        }

        var keys = _sizes.TakeGroup(_toRead, static key => key, _options.StatesPerMessage, _reply.Room);
        effects.Add(new ExchangeEffect.ReadStates(keys) { MessageBytes = _sizes.OfOneMessage(_options.BytesPerMessage) });
    }

    /// <summary>Handles the result of merging and storing the pushed states; null if that failed.</summary>
    public void OnMerged(IReadOnlyList<KeyState>? held, List<ExchangeEffect> effects)
    {
        if (held is null)
        {
            Reply(new ExchangeMessage.Failed(), effects);
            return;
        }

        _reply.Add(held.Where(IsNotAsPushed));
        if (_toMerge.Count == 0)
        {
            Reply(new ExchangeMessage.Pushed(_reply.Fit, _reply.Rest), effects);
            return;
        }

        var most = ReadsPerMerge * _options.StatesPerMessage;
        var states = _sizes.TakeGroup(_toMerge, static state => state.Key, most, _options.BytesPerMessage);
        effects.Add(_sizes.MergeOf(states));
    }

    private bool IsNotAsPushed(KeyState held) => _pushed.GetValueOrDefault(held.Key) != held.Set.Hash;

    private void OnOpen(ExchangeMessage.Open open, List<ExchangeEffect> effects)
    {
        if (open.Epoch != _epoch)
        {
            Reply(new ExchangeMessage.Declined(ExchangeEnd.StaleEpoch, _epoch), effects);
            return;
        }

        // This replica has lost an acknowledged write. The new primary would count as complete without it, and the two could
        // outvote the only primary that has it.
        if (open.IsFill && !IsWhole)
        {
            Reply(new ExchangeMessage.Declined(ExchangeEnd.TreeIncomplete, _epoch), effects);
            return;
        }

        _byInitiator = open.SeenClaim;
        var seenClaim = _seenClaim();
        Reply(new ExchangeMessage.Opened(_tree.Depth, _tree.Root, seenClaim), effects);
    }

    private void OnComplete(SeenClaim byInitiator, List<ExchangeEffect> effects)
    {
        // Only an initiator removes the keys that its peer has reaped. A new primary may have some from its time as a fallback
        // or an earlier primary, and would serve them once its replies to others had made it complete.
        if (!IsUnfilled())
            effects.Add(new ExchangeEffect.RaiseWatermarks(byInitiator));
        effects.Add(new ExchangeEffect.End(ExchangeEnd.Complete, 0, 0));
    }

    private bool IsWithinTree(ExchangeMessage.GetSums get) =>
        get.Level >= 0 && get.Level < _tree.Depth
        && get.Parents.All(index => index >= 0 && index < 1 << (HashTree.BitsPerLevel * get.Level));

    private List<ulong> Children(ExchangeMessage.GetSums get)
    {
        var sums = new List<ulong>(get.Parents.Count * HashTree.Fanout);
        foreach (var parent in get.Parents)
            sums.AddRange(_tree.Children(get.Level, parent));
        return sums;
    }

    /// <summary>
    /// Replies to the current request, at most once. Declining ends the exchange. The reply becomes a decline if the tree has
    /// been replaced, because results from the old tree are no longer valid.
    /// </summary>
    private void Reply(ExchangeMessage message, List<ExchangeEffect> effects)
    {
        if (!_tree.IsComplete && message is not ExchangeMessage.Declined)
            message = new ExchangeMessage.Declined(ExchangeEnd.TreeIncomplete, _epoch);
        if (!_isReplyDue)
            return;
        effects.Add(new ExchangeEffect.Send(message with { Step = _step, Responder = _number }));
        _isReplyDue = false;

        // The next request may take long. Even a pushed key would keep its whole message in memory until then.
        _reply = new(0, needsOne: false);
        _pushed = [];
        if (message is ExchangeMessage.Declined declined)
            effects.Add(new ExchangeEffect.End(declined.Reason, 0, 0));
    }
}

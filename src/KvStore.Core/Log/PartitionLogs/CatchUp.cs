using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Fetches batches and rows for a member that is behind, incomplete or damaged: one request at a time, and the next one when the
/// reply is on disk. Owned by a <see cref="PartitionLog"/>.
/// <para>Invariant: a fetch takes budget only after the previous one has returned its own. A redirect repeats the request on the
/// same budget.</para>
/// </summary>
internal sealed class CatchUp(LogMember member, ImageCopy image, FetchBudget budget, LogOptions options, LogOutput output)
{
    private ulong _target;
    private TimeSpan _nextAt;
    private TimeSpan _pause = options.ResendAfter;
    private TimeSpan _timeout = 4 * options.ResendAfter;
    private int _heldBudget;
    private long _replyStore;
    private NodeId _targetNode;

    /// <summary>The members that have reported the target slot.</summary>
    private readonly List<NodeId> _atTarget = [];

    /// <summary>The value of <see cref="LogMember.RenewedBy"/> when damage was last found.</summary>
    private long? _damagedAt;

    /// <summary>The slot up to which batches are fetched even into the reserve of a full disk.</summary>
    private ulong _needed;

    /// <summary>A member other than the source that was ahead, and its slot.</summary>
    private (NodeId Node, ulong Slot) _alternative;

    /// <summary>The time from which an unanswered request for batches goes to the alternative; null once it has.</summary>
    private TimeSpan? _redirectAt;

    /// <summary>The member that is asked next. It was ahead of this one when it was last heard from.</summary>
    public NodeId Source { get; private set; }

    /// <summary>Whether rows could not be read. The member keeps serving the others until a copy begins.</summary>
    public bool IsDamaged => _damagedAt == member.RenewedBy;

    /// <summary>The number of consecutive requests that have brought no progress.</summary>
    public int Failures { get; private set; }

    /// <summary>Whether a request is unanswered.</summary>
    public bool IsFetching { get; private set; }

    /// <summary>Whether the member lacks a slot that is known to be chosen, or rows.</summary>
    public bool IsBehind => member.State.Applied.Slot < _target || !member.State.IsComplete;

    /// <summary>Whether the last completed store may be one for which the budget of a fetch is held.</summary>
    public bool IsStoringReply => member.Stores.Completed <= _replyStore;

    /// <summary>The time since which the member has been behind, or null.</summary>
    public TimeSpan? BehindSince { get; private set; }

    /// <summary>Whether the member lacks only one batch, and has asked for it.</summary>
    public bool AwaitsLastBatch => IsFetching && _target == member.State.Applied.Slot + 1;

    public TimeSpan? NextTick =>
        IsFetching ? Times.Earliest(_nextAt, RedirectAt) : _heldBudget == 0 && NeedsFetch && !image.IsRunning ? _nextAt : null;

    private bool NeedsFetch => IsBehind || IsDamaged;

    private TimeSpan? RedirectAt =>
        IsFetching && CopyFrom is null && _alternative.Slot > member.State.Applied.Slot && _alternative.Node != Source
            ? _redirectAt
            : null;

    private byte[]? CopyFrom => member.State.CopyFrom ?? (IsDamaged ? [] : null);

    /// <summary>
    /// A damaged member that gets no newer batch asks for its last one again. Without a batch in the reply, it could not replace
    /// its stored ones, and would begin the copy again and again.
    /// </summary>
    private LogPosition FetchAfter =>
        IsDamaged && CopyFrom is [] && _target <= member.State.Applied.Slot ? member.State.Previous : member.State.Applied;

    /// <summary>Whether the member has been behind for so long that its calls should stop waiting.</summary>
    public bool IsOverdue(TimeSpan now) => now - BehindSince >= options.RelayAfter;

    /// <summary>Records that another member has applied a slot.</summary>
    public void OnAhead(NodeId node, ulong slot)
    {
        if (node == output.Self || slot <= member.State.Applied.Slot) return;
        if (!IsFetching && !IsBehind) _nextAt = TimeSpan.Zero;

        // The source stays while a request is unanswered. Otherwise its reply would not end the request, which would time out.
        if (!IsFetching && slot >= _target) Source = node;
        if (node != Source) _alternative = (node, slot);
        if (slot < _target) return;
        if (slot > _target) _atTarget.Clear();
        if (!_atTarget.Contains(node)) _atTarget.Add(node);
        _target = slot;
        _targetNode = node;
    }

    public void OnDamaged() => _damagedAt = member.RenewedBy;

    /// <summary>A leader cannot do without this member's vote on the slot after this one.</summary>
    public void OnNeeded(ulong slot)
    {
        _needed = slot;
        if (!IsFetching) _nextAt = TimeSpan.Zero;
    }

    /// <summary>Forgets the slots that others have reported, because one of them has another history.</summary>
    public void Restart()
    {
        _target = 0;
        _alternative = default;
        IsFetching = false;
    }

    /// <summary>Applies a reply. Returns whether the member has made progress.</summary>
    public bool OnFetched(NodeId from, LogMessage.Fetched fetched, LogPosition keepAfter, in LogView view)
    {
        // A late page would count as copied, and then be replaced by rows of another slot. A late batch could overtake the image.
        if (image.IsRunning) return false;
        var slotBefore = member.State.Applied.Slot;

        // A copy would exhaust the reserve of a full disk, which the deletes that free space need.
        var lacksSpace = view.IsDiskFull && fetched.Page is not null;
        var isApplied = false;
        if (!lacksSpace) isApplied = member.Apply(fetched, CopyFrom, keepAfter, IsDamaged);
        var hasCopied = isApplied && fetched.Page is not null && fetched.SourceSlot == member.State.Applied.Slot;
        if (fetched.SourceSlot >= _target)
        {
            _target = fetched.SourceSlot;
            _targetNode = from;
        }

        // The late reply of a former source does not end the request at the present one, or two would be in flight on one budget.
        if (!IsFetching || from != Source) return isApplied;
        Failures = isApplied ? 0 : Failures + 1;

        // A member reports a slot that it has applied in memory only, and restarts. No member can serve that slot until a leader
        // finishes it again. This one would count as behind, and keep fetching.
        if (from == _targetNode && Failures > view.List.AllPrimaries.Length) _target = fetched.SourceSlot;

        IsFetching = false;
        _replyStore = member.Stores.Issued;
        _timeout = 4 * options.ResendAfter;
        var hasProgressed = hasCopied || member.State.Applied.Slot > slotBefore;
        if (hasProgressed || !NeedsFetch)
        {
            _nextAt = view.Now;
            _pause = options.ResendAfter;
            Failures = 0;
        }
        else
        {
            // The source may be behind, incomplete or damaged itself, and would send the same reply every time.
            Pause(view.Now);
            ChooseNextSource(view);
        }

        // The offer may be a late one, for a copy that has ended since.
        var hasOffer = fetched.OffersImage && hasCopied && !member.State.IsComplete;
        if (hasOffer && image.IsWanted) image.Begin(from, view);
        return isApplied;
    }

    /// <summary>The source may be damaged, or unable to export its rows, so the next request goes to another.</summary>
    public void OnImageFailed(in LogView view)
    {
        Pause(view.Now);
        ChooseNextSource(view);
    }

    public void Advance(in LogView view)
    {
        // A log without batches has no rows, and no source may have a batch with which to end the damage. A member that has lost
        // its state is also at slot 0, but has rows, which may be the only ones.
        if (IsDamaged && member.State is { Applied.Slot: 0, Abstains: false }) member.Clear();

        BehindSince = IsBehind ? BehindSince ?? view.Now : null;
        if (!NeedsFetch) image.OnUpToDate();
        image.Advance(IsDamaged, view);
        if (IsFetching && (view.Now >= _nextAt || !view.IsUnsuspected(Source)))
        {
            IsFetching = false;
            _nextAt = view.Now;

            // With a fixed timeout, a reply that takes longer would be requested again and again, and its copies would fill the
            // link.
            _timeout = options.Doubled(_timeout);
            ChooseNextSource(view);
        }
        if (view.Now >= RedirectAt) Redirect(view);

        // A reply occupies memory until it is stored. If its arrival freed the budget, replies would pile up at a slow disk.
        if (!IsFetching && member.Stores.Completed >= _replyStore) Release();
        if (_heldBudget > 0 || image.IsRunning) return;
        if (NeedsFetch && view.Now >= _nextAt) TryFetch(view);
    }

    /// <summary>Returns the node's budget. The driver calls it when it discards the log.</summary>
    public void Release()
    {
        if (_heldBudget > 0) budget.Release(_heldBudget);
        _heldBudget = 0;
    }

    /// <summary>Sends the next request, or sets the time of the next attempt.</summary>
    private void TryFetch(in LogView view)
    {
        Invariant.Check(!IsFetching && _heldBudget == 0, "one fetch is in flight at a time");
        if (Source.IsNone || !view.IsUnsuspected(Source)) ChooseNextSource(view);
        if (Source.IsNone)
        {
            Pause(view.Now);
            return;
        }

        // The reserve of a full disk is only for the batches without which a leader has no majority. If the member fetched none,
        // the open slot would block the deletes that free space. If it fetched all, or a copy, the reserve would run out.
        var mayUseReserve = member.State.Applied.Slot < _needed && CopyFrom is null;
        if (view.IsDiskFull && !mayUseReserve)
        {
            _nextAt = view.Now + options.TakeOverAfter;
            return;
        }

        // A node that returns is behind in many logs at once. Their replies would otherwise all be in memory together.
        var nearest = NearestSource(view);
        var hasBudget = false;
        if (!member.IsDiskBehind(view)) hasBudget = budget.TryTake(view.Distances.PresumedRoundTripTo(nearest), out _heldBudget);
        if (!hasBudget)
        {
            _nextAt = view.Now + options.ResendAfter / 5;
            return;
        }
        if (nearest != Source)
        {
            _alternative = (Source, _target);
            Source = nearest;
        }
        _atTarget.Clear();
        var earliest = view.Now + view.Distances.AllowanceFor(Source);
        IsFetching = true;
        _nextAt = earliest + _timeout;
        _redirectAt = earliest + options.RelayAfter;
        SendRequest(view);
    }

    private void SendRequest(in LogView view) =>
        output.Send(Source, new LogMessage.Fetch(FetchAfter, CopyFrom) { AcceptsImage = image.IsWanted });

    private void Pause(TimeSpan now)
    {
        _nextAt = now + _pause;
        _pause = options.Doubled(_pause);
    }

    /// <summary>Repeats the request at the alternative. A late reply of the former source is still applied.</summary>
    private void Redirect(in LogView view)
    {
        if (view.IsHealthy(_alternative.Node))
        {
            Source = _alternative.Node;
            _redirectAt = null;
            _nextAt = view.Now + _timeout;
            SendRequest(view);
        }
        _alternative = default;
    }

    /// <summary>Prefers a much nearer member, except after a failure, which that member may have caused.</summary>
    private NodeId NearestSource(in LogView view)
    {
        var hasFailed = _pause != options.ResendAfter || _timeout != 4 * options.ResendAfter;
        if (hasFailed) return Source;
        var nearest = Source;
        foreach (var node in _atTarget)
        {
            if (!view.IsHealthy(node)) continue;
            if (view.Distances.PresumedRoundTripTo(node) < view.Distances.PresumedRoundTripTo(nearest) / 2) nearest = node;
        }
        return nearest;
    }

    private void ChooseNextSource(in LogView view)
    {
        var members = view.List.AllPrimaries;
        var last = members.IndexOf(Source);
        Source = NodeId.None;
        for (var i = 1; i <= members.Length && Source.IsNone; i++)
        {
            var next = members[(last + i) % members.Length];
            if (next != output.Self && view.IsUnsuspected(next)) Source = next;
        }
    }
}

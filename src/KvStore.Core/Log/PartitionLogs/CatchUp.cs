using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Fetches batches and rows for a member that is behind, incomplete or damaged: one request at a time, and the next one when the
/// reply is on disk. Owned by a <see cref="PartitionLog"/>.
/// </summary>
internal sealed class CatchUp(LogMember member, FetchBudget budget, LogOptions options, LogOutput output)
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
        IsFetching ? Times.Earliest(_nextAt, RedirectAt) : _heldBudget == 0 && (IsBehind || IsDamaged) ? _nextAt : null;

    private TimeSpan? RedirectAt =>
        IsFetching && CopyFrom is null && _alternative.Slot > member.State.Applied.Slot && _alternative.Node != Source
            ? _redirectAt
            : null;

    private byte[]? CopyFrom => member.State.CopyFrom ?? (IsDamaged ? [] : null);

    /// <summary>A damaged member that gets no newer batch asks for its last one again.</summary>
    private LogMessage.Fetch Request => new(
        IsDamaged && CopyFrom is [] && _target <= member.State.Applied.Slot ? member.State.Previous : member.State.Applied,
        CopyFrom);

    /// <summary>Whether the member has been behind for so long that its calls should stop waiting.</summary>
    public bool IsOverdue(TimeSpan now) => now - BehindSince >= options.RelayAfter;

    /// <summary>Records that another member has applied a slot.</summary>
    public void OnAhead(NodeId node, ulong slot)
    {
        if (node == output.Self || slot <= member.State.Applied.Slot) return;
        if (!IsFetching && !IsBehind) _nextAt = TimeSpan.Zero;
        if (!IsFetching && slot >= _target) Source = node;
        if (node != Source) _alternative = (node, slot);
        if (slot > _target) _atTarget.Clear();
        if (slot >= _target && !_atTarget.Contains(node)) _atTarget.Add(node);
        if (slot >= _target) (_target, _targetNode) = (slot, node);
    }

    public void OnDamaged() => _damagedAt = member.RenewedBy;

    /// <summary>A leader cannot do without this member's vote on the slot after this one.</summary>
    public void OnNeeded(ulong slot)
    {
        _needed = slot;
        if (!IsFetching) _nextAt = TimeSpan.Zero;
    }

    /// <summary>Forgets the slots that others have reported, because one of them has another history.</summary>
    public void Restart() => (_target, _alternative, IsFetching) = (0, default, false);

    /// <summary>Applies a reply. Returns whether the member has made progress.</summary>
    public bool OnFetched(NodeId from, LogMessage.Fetched fetched, LogPosition keepAfter, in LogView view)
    {
        var (copyFrom, slot) = (CopyFrom, member.State.Applied.Slot);
        // A copy would not fit into the reserve.
        var isApplied = !(view.IsDiskFull && fetched.Page is not null) && member.Apply(fetched, copyFrom, keepAfter, IsDamaged);
        var hasCopied = isApplied && fetched.Page is not null && fetched.SourceSlot == member.State.Applied.Slot;
        if (fetched.SourceSlot >= _target) (_target, _targetNode) = (fetched.SourceSlot, from);
        if (!IsFetching || from != Source) return isApplied;
        Failures = isApplied ? 0 : Failures + 1;
        // No member has the slot: the one that reported it has lost it.
        if (from == _targetNode && Failures > view.List.AllPrimaries.Length) _target = fetched.SourceSlot;
        (IsFetching, _replyStore, _timeout) = (false, member.Stores.Issued, 4 * options.ResendAfter);
        if (hasCopied || member.State.Applied.Slot > slot || !(IsBehind || IsDamaged))
            (_nextAt, _pause, Failures) = (view.Now, options.ResendAfter, 0);
        else
        {
            (_nextAt, _pause) = (view.Now + _pause, options.Doubled(_pause));
            ChooseNextSource(view);
        }
        return isApplied;
    }

    public void Advance(in LogView view)
    {
        if (IsDamaged && member.State is { Applied.Slot: 0, Abstains: false }) member.Clear();
        BehindSince = IsBehind ? BehindSince ?? view.Now : null;
        if (IsFetching && (view.Now >= _nextAt || !view.IsReachable(Source)))
        {
            (IsFetching, _nextAt, _timeout) = (false, view.Now, options.Doubled(_timeout));
            ChooseNextSource(view);
        }
        if (view.Now >= RedirectAt) Redirect(view);
        if (!IsFetching && member.Stores.Completed >= _replyStore) Release();
        if (_heldBudget > 0 || !(IsBehind || IsDamaged) || view.Now < _nextAt) return;
        if (Source.IsNone || !view.IsReachable(Source)) ChooseNextSource(view);
        if (Source.IsNone) (_nextAt, _pause) = (view.Now + _pause, options.Doubled(_pause));
        else if (view.IsDiskFull && (member.State.Applied.Slot >= _needed || CopyFrom is not null))
            _nextAt = view.Now + options.TakeOverAfter;
        else if (member.IsDiskBehind(view)
            || !budget.TryTake(view.Distances.PresumedRoundTripTo(NearestSource(view)), out _heldBudget))
            _nextAt = view.Now + options.ResendAfter / 5;
        else
        {
            if (NearestSource(view) is var nearest && nearest != Source) (_alternative, Source) = ((Source, _target), nearest);
            _atTarget.Clear();
            var earliest = view.Now + view.Distances.AllowanceFor(Source);
            (IsFetching, _nextAt, _redirectAt) = (true, earliest + _timeout, earliest + options.RelayAfter);
            output.Send(Source, Request);
        }
    }

    /// <summary>Returns the node's budget. The driver calls it when it discards the log.</summary>
    public void Release()
    {
        if (_heldBudget > 0) budget.Release(_heldBudget);
        _heldBudget = 0;
    }

    /// <summary>Repeats the request at the alternative. A late reply of the former source is still applied.</summary>
    private void Redirect(in LogView view)
    {
        if (view.IsHealthy(_alternative.Node))
        {
            (Source, _redirectAt, _nextAt) = (_alternative.Node, null, view.Now + _timeout);
            output.Send(Source, Request);
        }
        _alternative = default;
    }

    /// <summary>Prefers a much nearer member, except after a failure, which that member may have caused.</summary>
    private NodeId NearestSource(in LogView view)
    {
        var nearest = Source;
        foreach (var node in _atTarget)
        {
            if (_pause == options.ResendAfter && _timeout == 4 * options.ResendAfter && view.IsHealthy(node)
                && view.Distances.PresumedRoundTripTo(node) < view.Distances.PresumedRoundTripTo(nearest) / 2)
                nearest = node;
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
            if (next != output.Self && view.IsReachable(next)) Source = next;
        }
    }
}

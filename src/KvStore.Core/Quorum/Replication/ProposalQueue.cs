namespace KvStore.Core.Replication;

/// <summary>
/// Holds back a leader's writes until another primary has stored them. If a deposed leader stored a write that the others
/// refuse, hints and anti-entropy would spread it, and it could overwrite or double what the new leader did. Owned by one
/// <see cref="PendingStores"/>; not thread-safe.
/// <para>Invariant: changes leave the queue for storage in the order of their dots, so the commit log never has a dot before a
/// lower one that exists elsewhere. A change that needs no acceptance therefore waits behind those that do.</para>
/// </summary>
internal sealed class ProposalQueue
{
    /// <summary>A discarded proposal stays until those before it have left. The first is never a discarded one.</summary>
    private readonly Queue<Proposal> _queue = new();

    public bool IsEmpty => _queue.Count == 0;

    public void Add(Proposal proposal)
    {
        proposal.Holder = this;
        _queue.Enqueue(proposal);
    }

    /// <summary>Records a verdict. Returns true if the proposal has thereby left the queue, and must be discarded.</summary>
    public bool Decide(Proposal proposal, ProposalVerdict verdict)
    {
        if (proposal.Holder != this || proposal.IsAccepted)
            return false;
        proposal.IsAccepted = verdict == ProposalVerdict.Accepted;
        proposal.MayHaveSpread |= verdict == ProposalVerdict.Unanswered;
        if (proposal.IsAccepted || --proposal.Undecided > 0)
            return false;
        Remove(proposal);
        return true;
    }

    /// <summary>Removes and returns the first proposal if it is accepted; otherwise returns null.</summary>
    public Proposal? TakeAccepted()
    {
        if (!_queue.TryPeek(out var first) || !first.IsAccepted)
            return null;
        Remove(first);
        return first;
    }

    /// <summary>Returns the undecided proposals whose coordinators have all passed their deadlines.</summary>
    public Proposal[] Overdue(TimeSpan now) =>
        [.. _queue.Where(proposal => proposal is { Holder: not null, IsAccepted: false }
            && proposal.Key.InFlight.TrueForAll(call => call.Deadline < now))];

    public void Clear()
    {
        while (_queue.TryDequeue(out var proposal))
            proposal.Holder = null;
    }

    private void Remove(Proposal proposal)
    {
        proposal.Holder = null;
        while (_queue.TryPeek(out var first) && first.Holder is null)
            _queue.Dequeue();
    }
}

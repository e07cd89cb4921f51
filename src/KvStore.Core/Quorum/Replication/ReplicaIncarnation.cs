using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// Assigns a replica's write IDs (dots). Tracks its incarnation, its lease (the range of counters that is reserved on disk), and
/// which assigned dots are stored. Owned by one <see cref="Replica"/>; not thread-safe.
/// <para>Invariant: after an incarnation ends, no dot is minted until the next one is durable.</para>
/// </summary>
internal sealed class ReplicaIncarnation(ulong leaseBlock)
{
    /// <summary>The stores in flight that have minted dots, in the order of their tickets. Most end in that order.</summary>
    private readonly List<(StoreTicket Ticket, ulong MintedBefore)> _storing = [];

    private CounterLease? _lease;
    private bool _isRequested;

    /// <summary>The current incarnation; null after one has ended, until the next is durable.</summary>
    public Incarnation? Current => _lease?.Incarnation;

    /// <summary>The last counter minted; 0 if none.</summary>
    public ulong LastMinted => _lease?.LastTaken ?? 0;

    /// <summary>The last dot minted; default if none.</summary>
    public Dot LastDot => _lease is { LastTaken: > 0 } lease ? new Dot(lease.Incarnation, lease.LastTaken) : default;

    /// <summary>Begins or resumes an incarnation at <c>next</c>, with a lease up to <c>end</c>.</summary>
    public void Begin(Incarnation incarnation, ulong next, ulong end)
    {
        Invariant.Check(_lease is null || incarnation > _lease.Incarnation);
        _isRequested = false;
        _lease = new CounterLease(incarnation, next, end, leaseBlock);
    }

    /// <summary>Mints a dot; returns false if there is no lease or it is exhausted.</summary>
    public bool TryMint(out Dot dot)
    {
        dot = default;
        return _lease is not null && _lease.TryTake(out dot);
    }

    /// <summary>The lease has a new durable end; false when it was another incarnation's.</summary>
    public bool OnExtended(Incarnation incarnation, ulong end)
    {
        if (_lease?.Incarnation != incarnation)
            return false;
        _lease.OnExtended(end);
        return true;
    }

    /// <summary>Records an issued store, and the last counter that was minted before it.</summary>
    public void OnIssued(StoreTicket ticket, ulong mintedBefore)
    {
        if (LastMinted > mintedBefore)
            _storing.Add((ticket, mintedBefore));
    }

    /// <summary>A store is done.</summary>
    public void OnStored(StoreTicket ticket)
    {
        var index = 0;
        while (index < _storing.Count && _storing[index].Ticket.Value < ticket.Value)
            index++;
        if (index < _storing.Count && _storing[index].Ticket == ticket)
            _storing.RemoveAt(index);
    }

    /// <summary>Adds to <paramref name="earlier"/> the counter up to which all writes of this incarnation are stored.</summary>
    public VersionVector Origins(VersionVector earlier)
    {
        if (_lease is null)
            return earlier;
        var stored = _storing.Count > 0 ? _storing[0].MintedBefore : _lease.LastTaken;
        return stored == 0 ? earlier : earlier.With(new Dot(_lease.Incarnation, stored));
    }

    /// <summary>Ends the incarnation.</summary>
    public void End()
    {
        _lease = null;
        _storing.Clear();
    }

    /// <summary>Asks for the next incarnation, once.</summary>
    public void RequestNew(List<ReplicaEffect> effects)
    {
        if (_isRequested)
            return;
        _isRequested = true;
        effects.Add(new ReplicaEffect.BeginIncarnation(leaseBlock));
    }

    /// <summary>Asks for more counters when half of the lease is used.</summary>
    public void Extend(List<ReplicaEffect> effects)
    {
        if (_lease is not null && _lease.NeedsExtension(out var end))
            effects.Add(new ReplicaEffect.ExtendLease(_lease.Incarnation, end));
    }
}

using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// The term below which a replica refuses the reads and writes of leaders. Owned by one <see cref="Replica"/>; not thread-safe.
/// <para>Invariant: a promise is confirmed only when it is durable and no call of a lower term is in flight. From then on, the
/// replica holds everything that it will ever acknowledge in those terms.</para>
/// </summary>
internal sealed class TermFence(Term stored)
{
    /// <summary>Bounds the calls that pile up while the disk hangs.</summary>
    private const int MaxWaiting = 1024;

    private readonly List<CallId> _waiting = [];
    private Term _durable = stored;
    private int _currentCalls;
    private int _olderCalls;

    public Term Promised { get; private set; } = stored;

    public bool IsFull => _waiting.Count >= MaxWaiting;

    /// <summary>Whether a call of this term must be refused.</summary>
    public bool Refuses(Term term) => !term.IsNone && term < Promised;

    public bool IsConfirmed(Term term) => term == Promised && _durable == Promised && _olderCalls == 0;

    /// <summary>Raises the promise. Returns true if it has to be made durable.</summary>
    public bool Raise(Term term)
    {
        if (term <= Promised)
            return false;
        Promised = term;
        _olderCalls += _currentCalls;
        _currentCalls = 0;
        return true;
    }

    /// <summary>Replies to a call once the promise is confirmed, or at once if it is above the requested term.</summary>
    public void Await(CallId call, Term requested, List<ReplicaEffect> effects)
    {
        Invariant.Check(requested <= Promised, "a term is promised before it is confirmed");
        if (requested < Promised || IsConfirmed(Promised))
            effects.Add(new ReplicaEffect.Promised(call, Promised));
        else
            _waiting.Add(call);
    }

    public void OnSaved(Term term, List<ReplicaEffect> effects)
    {
        _durable = Term.Max(_durable, term);
        Confirm(effects);
    }

    /// <summary>Records that a call was admitted. Its term, if it has one, is the promised one.</summary>
    public void Enter(Term term)
    {
        Invariant.Check(term.IsNone || term == Promised, "a call is admitted only in the promised term");
        _currentCalls += term.IsNone ? 0 : 1;
    }

    /// <summary>Records that a call was answered.</summary>
    public void Leave(Term term, List<ReplicaEffect> effects)
    {
        if (term.IsNone)
            return;
        Invariant.Check(term <= Promised, "a promise is never lowered");
        Invariant.Check((term == Promised ? _currentCalls : _olderCalls) > 0, "a call ends once");
        if (term == Promised)
            _currentCalls--;
        else if (--_olderCalls == 0)
            Confirm(effects);
    }

    private void Confirm(List<ReplicaEffect> effects)
    {
        if (!IsConfirmed(Promised))
            return;
        foreach (var call in _waiting)
            effects.Add(new ReplicaEffect.Promised(call, Promised));
        _waiting.Clear();
    }
}

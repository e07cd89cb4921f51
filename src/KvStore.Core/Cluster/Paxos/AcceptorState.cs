using KvStore.Core.Identity;

namespace KvStore.Core.Paxos;

/// <summary>
/// One acceptor's state for one register (Lamport, "Paxos Made Simple"; Rystsov, "CASPaxos"). Immutable: each reply comes with
/// the state that must be durable before the reply is sent.
/// <para>Invariants: (1) the promised ballot never decreases; (2) a value is accepted only at a ballot not below the promised
/// one; (3) Accepted is at most Promised.</para>
/// </summary>
/// <param name="Promised">The ballot below which messages are rejected.</param>
/// <param name="Accepted">The ballot at which the value was accepted, or none.</param>
/// <param name="Value">The last accepted value, or null.</param>
internal sealed record AcceptorState<TValue>(Ballot Promised, Ballot Accepted, TValue? Value)
    where TValue : class
{
    /// <summary>A register never touched.</summary>
    public static readonly AcceptorState<TValue> Empty = new(Ballot.None, Ballot.None, null);

    /// <summary>
    /// Phase 1: promises the ballot and reports what was accepted, or rejects it. A ballot is promised only once.
    /// </summary>
    public AcceptorReply<TValue> OnPrepare(Ballot ballot, out AcceptorState<TValue> next)
    {
        if (ballot <= Promised)
        {
            next = this;
            return new AcceptorReply<TValue>.Rejected(ballot, Promised);
        }

        next = this with { Promised = ballot };
        return new AcceptorReply<TValue>.Promised(ballot, Accepted, Value);
    }

    /// <summary>Phase 2: accepts the value unless a higher ballot was promised meanwhile.</summary>
    /// <param name="ballot">The ballot, which never carries any other value.</param>
    /// <param name="value">The value to accept.</param>
    /// <param name="next">The state to store before replying.</param>
    /// <param name="following">A ballot to promise at the same time, which saves the proposer a prepare; or none.</param>
    public AcceptorReply<TValue> OnAccept(Ballot ballot, TValue value, out AcceptorState<TValue> next, Ballot following = default)
    {
        if (ballot < Promised)
        {
            next = this;
            return new AcceptorReply<TValue>.Rejected(ballot, Promised);
        }

        // A repeated message needs no second write.
        var promised = following > ballot ? following : ballot;
        next = (Promised, Accepted) == (promised, ballot) ? this : new AcceptorState<TValue>(promised, ballot, value);
        return new AcceptorReply<TValue>.Accepted(ballot) { Next = following };
    }

    /// <summary>Returns the accepted ballot and value. Omits the value if the requester knows that ballot.</summary>
    public AcceptorReply<TValue> OnRead(Ballot known) =>
        new AcceptorReply<TValue>.ReadReply(Accepted, Accepted == known ? null : Value);

    /// <summary>
    /// Returns the part of the state that belongs to a bucket created or flushed in this epoch. Ballots of earlier epochs belong
    /// to deleted data, so a register of the same name starts empty without an explicit delete.
    /// </summary>
    public AcceptorState<TValue> Since(RingEpoch created)
    {
        if (Promised.Epoch < created)
            return Empty;
        return Accepted.Epoch < created && Value is not null ? new AcceptorState<TValue>(Promised, Ballot.None, null) : this;
    }
}

namespace KvStore.Core.Paxos;

/// <summary>
/// One acceptor's state for one instance of Paxos (Lamport, "Paxos Made Simple"). Immutable: each reply comes with the state
/// that must be durable before the reply is sent.
/// <para>Invariants: (1) the promised ballot never decreases; (2) a value is accepted only at a ballot not below the promised
/// one; (3) Accepted is at most Promised.</para>
/// </summary>
/// <param name="Promised">The ballot below which messages are rejected.</param>
/// <param name="Accepted">The ballot at which the value was accepted, or none.</param>
/// <param name="Value">The last accepted value, or null.</param>
internal sealed record AcceptorState<TValue>(Ballot Promised, Ballot Accepted, TValue? Value)
    where TValue : class
{
    /// <summary>The state before the first message.</summary>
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
    public AcceptorReply<TValue> OnAccept(Ballot ballot, TValue value, out AcceptorState<TValue> next)
    {
        if (ballot < Promised)
        {
            next = this;
            return new AcceptorReply<TValue>.Rejected(ballot, Promised);
        }

        // A repeated message needs no second write.
        next = Promised == ballot && Accepted == ballot ? this : new AcceptorState<TValue>(ballot, ballot, value);
        return new AcceptorReply<TValue>.Accepted(ballot);
    }
}

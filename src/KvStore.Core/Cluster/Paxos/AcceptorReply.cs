namespace KvStore.Core.Paxos;

/// <summary>An acceptor's answer to one message of one ballot.</summary>
internal abstract record AcceptorReply<TValue>(Ballot Ballot)
    where TValue : class
{
    /// <summary>
    /// The ballot is promised. Carries the previously accepted value, if any. Otherwise a strong key's acceptor may send a blank
    /// that holds its version floor.
    /// </summary>
    public sealed record Promised(Ballot Ballot, Ballot AcceptedAt, TValue? Value) : AcceptorReply<TValue>(Ballot);

    /// <summary>The value is accepted.</summary>
    public sealed record Accepted(Ballot Ballot) : AcceptorReply<TValue>(Ballot)
    {
        /// <summary>
        /// The ballot that was promised with the acceptance; none if not requested, or from an earlier release.
        /// </summary>
        public Ballot Next { get; init; }
    }

    /// <summary>The reply to a read, which promises nothing. The value is omitted if the requester already has it.</summary>
    public sealed record ReadReply(Ballot AcceptedAt, TValue? Value) : AcceptorReply<TValue>(Ballot.None);

    /// <summary>A higher ballot was promised.</summary>
    public sealed record Rejected(Ballot Ballot, Ballot Highest) : AcceptorReply<TValue>(Ballot);
}

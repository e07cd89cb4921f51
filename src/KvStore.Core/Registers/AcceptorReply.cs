namespace KvStore.Core.Registers;

/// <summary>An acceptor's answer to one message of one ballot.</summary>
public abstract record AcceptorReply<TValue>(Ballot Ballot)
    where TValue : class
{
    /// <summary>The ballot is promised; this is what was accepted before, if anything. Else a strong key's acceptor may name its floor, by a blank.</summary>
    public sealed record Promised(Ballot Ballot, Ballot AcceptedAt, TValue? Value) : AcceptorReply<TValue>(Ballot);

    /// <summary>The value is accepted.</summary>
    public sealed record Accepted(Ballot Ballot) : AcceptorReply<TValue>(Ballot)
    {
        /// <summary>The ballot that was promised with it; none where none was asked for, or by an earlier release.</summary>
        public Ballot Next { get; init; }
    }

    /// <summary>What is accepted here, for who has no ballot: nothing was promised. The value is left out where the asker has it.</summary>
    public sealed record Holds(Ballot AcceptedAt, TValue? Value) : AcceptorReply<TValue>(Ballot.None);

    /// <summary>A higher ballot was promised.</summary>
    public sealed record Rejected(Ballot Ballot, Ballot Highest) : AcceptorReply<TValue>(Ballot);
}

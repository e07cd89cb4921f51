using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Registers;

/// <summary>An action that a <see cref="RegisterLeader"/> requests. Executed in order.</summary>
internal abstract record RegisterLeaderEffect
{
    private RegisterLeaderEffect()
    {
    }

    /// <summary>Send phase 1 to these acceptors.</summary>
    public sealed record Prepare(ImmutableArray<NodeId> To, Ballot Ballot) : RegisterLeaderEffect
    {
        /// <summary>Whether it repeats the last message, whose replies still count.</summary>
        public bool IsRepeat { get; init; }
    }

    /// <summary>Send phase 2 to these acceptors, which also promise <paramref name="Next"/>.</summary>
    public sealed record Accept(ImmutableArray<NodeId> To, Ballot Ballot, RegisterValue Value, Ballot Next) : RegisterLeaderEffect
    {
        /// <summary>Whether it repeats the last message, whose replies still count.</summary>
        public bool IsRepeat { get; init; }
    }

    /// <summary>
    /// Read the accepted value from these acceptors, which may omit the value of ballot <paramref name="Known"/>. With
    /// <paramref name="IsContinuation"/>, replies that are already pending still count.
    /// </summary>
    public sealed record Read(ImmutableArray<NodeId> To, Ballot Known, bool IsContinuation) : RegisterLeaderEffect;

    /// <summary>Get a ring of at least this epoch, which that node has; answer with OnPreferenceList.</summary>
    public sealed record RefreshRing(NodeId From, RingEpoch AtLeast) : RegisterLeaderEffect;

    /// <summary>Reply to the requester.</summary>
    public sealed record Reply(RegisterRequest Request, RegisterResult Result) : RegisterLeaderEffect;
}

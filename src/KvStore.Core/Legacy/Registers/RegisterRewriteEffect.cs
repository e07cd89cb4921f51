using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.StrongCalls;

namespace KvStore.Core.Registers;

/// <summary>An action that a <see cref="RegisterRewrite"/> requests. Executed in order.</summary>
internal abstract record RegisterRewriteEffect
{
    private RegisterRewriteEffect()
    {
    }

    /// <summary>Phase 1 to one acceptor.</summary>
    public sealed record SendPrepare(NodeId To, Ballot Ballot) : RegisterRewriteEffect;

    /// <summary>Phase 2 to one acceptor.</summary>
    public sealed record SendAccept(NodeId To, Ballot Ballot, RegisterValue Value) : RegisterRewriteEffect;

    /// <summary>Call <see cref="RegisterRewrite.OnTimer"/> with this number after the delay.</summary>
    public sealed record StartTimer(int Number, TimeSpan Delay) : RegisterRewriteEffect;

    /// <summary>Get a ring of at least this epoch, which that node has; answer with OnPreferenceList.</summary>
    public sealed record RefreshRing(NodeId From, RingEpoch AtLeast) : RegisterRewriteEffect;

    /// <summary>Report the result, which is done or not done. The rewrite has ended.</summary>
    public sealed record Reply(RequestResult Result) : RegisterRewriteEffect;
}

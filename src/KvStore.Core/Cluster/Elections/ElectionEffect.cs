using KvStore.Core.Identity;

namespace KvStore.Core.Elections;

/// <summary>An action that an <see cref="Election"/> requests. A closed set; executed in order.</summary>
internal abstract record ElectionEffect
{
    private ElectionEffect()
    {
    }

    /// <summary>Request a primary's <see cref="PreVote"/>, then call OnPreVote.</summary>
    public sealed record Poll(NodeId Node, ulong Round) : ElectionEffect;

    /// <summary>Request a primary's promise, then call OnPromised.</summary>
    public sealed record RequestPromise(NodeId Node, Term Term) : ElectionEffect;

    /// <summary>This node has won a new term. A <see cref="Reply"/> follows.</summary>
    public sealed record Won : ElectionEffect;

    /// <summary>Send the result to all nodes that wait for one.</summary>
    public sealed record Reply(ElectionResult Result) : ElectionEffect;
}

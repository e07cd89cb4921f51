using KvStore.Core.Identity;

namespace KvStore.Core.Routing;

/// <summary>An action that a <see cref="PartitionRoute"/> requests. A closed set; executed in order.</summary>
internal abstract record RouteEffect
{
    private RouteEffect()
    {
    }

    /// <summary>Send the call's latest attempt. If its reply is not final, call OnAttemptFailed.</summary>
    public sealed record Send(RoutedCall Call) : RouteEffect;

    /// <summary>Ask a candidate, through a node that may be the candidate, to lead. Then call OnLookupResult.</summary>
    public sealed record Lookup(NodeId Candidate, NodeId Via, Term MinTerm) : RouteEffect;

    /// <summary>No leader can be elected. Handle the call without a term.</summary>
    public sealed record NoLeader(RoutedCall Call) : RouteEffect;

    /// <summary>Reply to the client with the call's last failure.</summary>
    public sealed record Fail(RoutedCall Call) : RouteEffect;
}

using Akka.Actor;
using KvStore.Core.Membership;
using KvStore.Wire;

namespace KvStore.Node.Embedding;

/// <summary>How a <see cref="FormationActor"/> finds and queries other nodes. It runs one round at a time.</summary>
internal interface ISurvey
{
    /// <summary>The pause between the rounds of a node that may found a cluster.</summary>
    TimeSpan Interval { get; }

    /// <summary>The number of rounds for which founders wait, so that an existing cluster can find them.</summary>
    int SettleRounds { get; }

    /// <summary>Creates the actor, where the queries of other nodes reach it.</summary>
    IActorRef Start(Props actor);

    /// <summary>Returns the answers, this node included, in an order that is the same on all nodes.</summary>
    /// <param name="query">The query.</param>
    /// <param name="skips">Whether the node at an address need not be asked. Called on any thread.</param>
    Task<Sighting[]> Query(FormationProtocol.Query query, Func<Address, bool> skips);

    void RequestAdmission(Address member, FormationProtocol.Admit request);
}

/// <summary>What was found at an address. For a node that has answered, it is the address that the node advertises.</summary>
internal sealed record Sighting(Address Address, FormationState State, FormationProtocol.Answer? Reply = null)
{
    /// <summary>Whether the settings led to it, rather than another node.</summary>
    public bool IsSeed { get; init; }

    public string HostAndPort => $"{Address.Host}:{Address.Port}";
}

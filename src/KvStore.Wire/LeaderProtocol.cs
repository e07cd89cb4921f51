using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Routing;

namespace KvStore.Wire;

/// <summary>The messages that elect a partition's leader and carry requests to it.</summary>
internal static class LeaderProtocol
{
    /// <summary>
    /// One attempt of a client's request, which may run only in this term. A node other than the term's leader relays it. The
    /// reply is that of the request, or <see cref="NotRouted"/>.
    /// </summary>
    /// <param name="Term">The term.</param>
    /// <param name="EarlierLeaders">The leaders of the earlier attempts whose outcome is unknown.</param>
    /// <param name="StartTimeout">The time allowed for the request to start, from its arrival at the origin.</param>
    /// <param name="StartTimeLeft">The rest of that time.</param>
    /// <param name="Request">A put, a command or a request on a strong key.</param>
    public sealed record RoutedRequest(
        Term Term, ImmutableArray<NodeId> EarlierLeaders, TimeSpan StartTimeout, TimeSpan StartTimeLeft,
        ClientProtocol.ILeaderRequest Request)
        : IWireMessage
    {
        /// <summary>The further time that the request has to finish once it has started.</summary>
        public TimeSpan ExtraTimeToFinish => Request.Budget > StartTimeout ? Request.Budget - StartTimeout : TimeSpan.Zero;

        /// <summary>
        /// The end of <see cref="StartTimeLeft"/> on the local node's monotonic clock. The link sets it on arrival.
        /// </summary>
        public TimeSpan? StartBy { get; set; }
    }

    /// <summary>The attempt did not reach the leader of its term, or its reply was lost.</summary>
    public sealed record NotRouted(AttemptFailure Failure) : IWireMessage;

    /// <summary>
    /// Asks a candidate to lead in a term of at least <paramref name="MinTerm"/>. It is sent to <paramref name="Via"/>, which
    /// relays it if it is not the candidate. The reply is <see cref="LeaderFound"/>. The sender repeats it until it has one.
    /// </summary>
    public sealed record FindLeader(RingEpoch Epoch, PartitionId Partition, NodeId Candidate, NodeId Via, Term MinTerm)
        : IWireMessage;

    /// <summary>The candidate's result. The other fields echo the request.</summary>
    public sealed record LeaderFound(PartitionId Partition, NodeId Candidate, NodeId Via, ElectionResult Result) : IWireMessage;

    /// <summary>Polls a primary, which changes nothing. The reply is <see cref="PreVoteCast"/>.</summary>
    public sealed record RequestPreVote(PartitionId Partition, ulong Round) : ReplicaProtocol.IReplicaRequest;

    public sealed record PreVoteCast(NodeId Node, PartitionId Partition, ulong Round, PreVote Vote) : IWireMessage;

    /// <summary>Makes a replica refuse lower terms permanently. The reply is <see cref="TermPromised"/>.</summary>
    public sealed record PromiseTerm(PartitionId Partition, Term Term) : ReplicaProtocol.IReplicaRequest;

    /// <summary>
    /// The replica's highest promise. If that is the requested term, it is durable, and no write of a lower term is in flight.
    /// </summary>
    public sealed record TermPromised(NodeId Node, PartitionId Partition, Term Term) : IWireMessage
    {
        /// <summary>The replica's time, or a later timestamp that it has seen.</summary>
        public HybridTimestamp Latest { get; init; }
    }
}

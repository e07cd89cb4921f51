using Akka.Actor;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Calls;
using KvStore.Node.Disk;
using KvStore.Node.Images;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>The immutable dependencies that the logs of one node share.</summary>
/// <param name="Requests">The coordinator's context.</param>
/// <param name="Disk">Serves the reads that need no disk access.</param>
/// <param name="Storage">The storage actor, which serves writes and all other reads.</param>
/// <param name="Options">The limits and delays.</param>
internal sealed record LogContext(RequestContext Requests, NodeDisk Disk, IActorRef Storage, LogOptions Options)
{
    private const int MaxFetches = 8;

    /// <summary>Returns the coordinator, which starts after the logs.</summary>
    public required Func<IActorRef?> Coordinator { get; init; }

    /// <summary>Sends a message to the ring owners of all members.</summary>
    public required Action<IWireMessage> Announce { get; init; }

    public required OutboxMetrics Outboxes { get; init; }

    public required ImageContext Images { get; init; }

    /// <summary>The actor that finds out which decisions a log may forget.</summary>
    public IActorRef Decisions { get; init; } = ActorRefs.Nobody;

    /// <summary>The number of actors that host the logs.</summary>
    public int Shards { get; init; } = 1;

    public FetchBudget Fetches { get; } = new(MaxFetches);

    public ServedFetches Served { get; } = new(MaxFetches);
}

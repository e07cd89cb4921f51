using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;

namespace KvStore.Node.PartitionLogs;

/// <summary>What the logs of one <see cref="LogShardActor"/> share. They may use it only during a pass.</summary>
/// <param name="Context">The node's context.</param>
/// <param name="Scheduler">The actor system's scheduler.</param>
/// <param name="Logger">The shard's logger.</param>
/// <param name="EvaluatorOf">Returns a partition's <see cref="EvaluatorActor"/>.</param>
internal sealed record LogShard(
    LogContext Context, IScheduler Scheduler, ILoggingAdapter Logger, Func<PartitionId, IActorRef> EvaluatorOf)
{
    /// <summary>Collects the messages of a pass for links, coordinators and clients.</summary>
    public MessageBatcher Messages { get; } = new();

    /// <summary>Collects the messages of a pass for storage.</summary>
    public StorageOutbox Storage { get; } = new(Context.Storage, Context.Disk);

    /// <summary>The time of the pass.</summary>
    public ClockReading Time { get; set; }

    /// <summary>The logs that have had a message in this pass, and need a <see cref="LogDriver.PassEnded"/>.</summary>
    public List<LogDriver> InPass { get; } = [];

    public required EventStream Events { get; init; }

    public required ImageFetches ImageFetches { get; init; }
}

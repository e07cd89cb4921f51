using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Images;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// /user/kv/logs: the parent of the shards that host this node's partition logs. It publishes the logs' addresses, and forwards
/// the messages that were sent before that. An invariant violation is escalated, and stops the node.
/// </summary>
internal sealed class LogsActor : ReceiveActor
{
    public LogsActor(LogContext context)
    {
        var shards = new IActorRef[context.Shards];
        for (var i = 0; i < shards.Length; i++) shards[i] = Context.ActorOf(LogShardActor.Props(context, i), $"shard-{i}");
        IActorRef[] logs =
            [.. context.Requests.Ring.Partitions.Select(p => new HostedAddress(shards[p.Value % shards.Length], p))];
        context.Requests.Logs.Publish(logs);
        Receive<LogRequest>(request => logs[request.Partition.Value].Forward(request));
        Receive<ExportImage>(export => logs[export.Partition.Value].Forward(export));
        Receive<ILogCommand>(command => logs[command.Partition.Value].Forward(command));
        Receive<LogProtocol.IForLog>(
            message => logs[message.Partition.Value].Forward(message), message => message.Partition.Value < logs.Length);
        Receive<ReplicaProtocol.MoveStrongData>(request => logs[request.Partition.Value].Forward(request));
    }

    public static Props Props(LogContext context) => LocalProps.Of(() => new LogsActor(context));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;
}

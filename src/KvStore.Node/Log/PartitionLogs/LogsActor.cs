using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Membership;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// /user/kv/logs: the parent of this node's partition logs. It starts those that are on disk, and any other when its first
/// message arrives. A failed log restarts from its state on disk. An invariant violation is escalated, and stops the node.
/// </summary>
internal sealed class LogsActor : ReceiveActor
{
    private readonly LogContext _context;
    private readonly IActorRef?[] _logs;

    public LogsActor(LogContext context)
    {
        _context = context;
        _logs = context.Requests.Logs.Begin(context.Requests.Ring.PartitionCount);
        Receive<LogActor.Run>(run => LogOf(run.Partition).Forward(run));
        Receive<LogProtocol.IForLog>(
            message => LogOf(message.Partition).Forward(message), message => message.Partition.Value < _logs.Length);
        Receive<ReplicaProtocol.MoveStrongData>(request => LogOf(request.Partition).Forward(request));
        Receive<Found>(found => found.Partitions.ForEach(partition => LogOf(partition)));
        Receive<CurrentRing.RingChanged>(TellAll);
        Receive<StorageProtocol.StorageRestarted>(restarted =>
        {
            TellAll(restarted);
            FindStored();
        });
    }

    public static Props Props(LogContext context) => LocalProps.Of(() => new LogsActor(context));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        Context.System.EventStream.Subscribe(Self, typeof(StorageProtocol.StorageRestarted));
        FindStored();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private static void TellAll(object message)
    {
        foreach (var log in Context.GetChildren()) log.Tell(message);
    }

    private void FindStored() => _context.Storage.Tell(new FindLogs(Self, _logs.Length));

    private IActorRef LogOf(PartitionId partition) =>
        _logs[partition.Value] ??= Context.ActorOf(LogActor.Props(_context, partition), partition.ToString());

    private sealed record Found(List<PartitionId> Partitions) : ILocalMessage;

    private sealed class FindLogs(IActorRef replyTo, int partitionCount) : DiskJob(replyTo, default)
    {
        protected override (object, long) Run(LsmStore store) =>
            (new Found([.. Enumerable.Range(0, partitionCount).Select(p => new PartitionId(p)).Where(p => IsStored(store, p))]),
                0);

        /// <summary>The log's own actor reports an unreadable state.</summary>
        private static bool IsStored(LsmStore store, PartitionId partition)
        {
            try
            {
                return new StoredLog(store, new LogKeys(partition)).ReadState() is not null;
            }
            catch (RowsUnavailableException)
            {
                return true;
            }
        }
    }
}

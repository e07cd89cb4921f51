using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Transport.Loop;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// /user/kv/logs/shard-N/evaluator-p-N: runs one log's batches that may contain scripts, on cached rows, so that a script delays
/// no other log. It has no state. A child of the <see cref="LogShardActor"/>, which starts it for the first such batch.
/// </summary>
internal sealed class EvaluatorActor(NodeDisk disk) : UntypedActor
{
    public static Props Props(NodeDisk disk) => LocalProps.Of(() => new EvaluatorActor(disk));

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Log);
        if (message is LogJob.Evaluate job) job.Step(disk, Self);
        else Unhandled(message);
    }
}

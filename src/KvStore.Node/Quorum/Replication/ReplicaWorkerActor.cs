using Akka.Actor;
using Akka.Event;
using KvStore.Node.Actors;
using KvStore.Node.Clocks;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// /user/kv/replicas/shard-N/p-M: handles a partition's messages while they may run a script or wait for the disk, so that the
/// other partitions of its <see cref="ReplicaShardActor"/> continue.
/// <para>Invariant: it sends all output before it returns the partition, so storage gets the partition's writes in order.</para>
/// </summary>
internal sealed class ReplicaWorkerActor(ReplicaContext context) : UntypedActor
{
    private readonly ReplicaPass _pass =
        new(context.Self, new(context.Storage, context.Disk), NodeClock.Get(Context.System), Context.GetLogger(), mayBlock: true);

    public static Props Props(ReplicaContext context) => LocalProps.Of(() => new ReplicaWorkerActor(context));

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Replica);
        if (message is Loan loan) Run(loan);
        else Unhandled(message);
    }

    private void Run(Loan loan)
    {
        loan.Slot.Pass = _pass;
        while (loan.Messages.TryDequeue(out var next))
        {
            loan.Slot.Handle(next.Message, next.From);
            _pass.Flush(); // the next message may take long
        }
        Context.Parent.Tell(loan, ActorRefs.NoSender);
    }

    /// <summary>A partition with messages to handle. The worker owns both until it sends the loan back.</summary>
    public sealed record Loan(ReplicaSlot Slot, Queue<(object Message, Requester From)> Messages) : ILocalMessage;
}

using Akka.Actor;
using Akka.Event;
using KvStore.Node.Actors;
using KvStore.Node.Clocks;
using KvStore.Transport.Loop;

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
        if (message is Handover<Loan<ReplicaServer>> lent) Run(lent.Take());
        else Unhandled(message);
    }

    private void Run(Loan<ReplicaServer> loan)
    {
        var hosted = loan.Slot;
        var passOfShard = hosted.Part.Slot.Pass;
        hosted.Part.Slot.Pass = _pass;
        while (loan.Messages.Count > 0)
        {
            var (message, from) = loan.Messages.Take();
            hosted.Handle(message, from);
            _pass.Flush(); // the next message may take long
        }
        hosted.Part.Slot.Pass = passOfShard;
        Context.Parent.Tell(new Handover<Loan<ReplicaServer>>(loan), ActorRefs.NoSender);
    }
}

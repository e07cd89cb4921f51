using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace KvStore.Simulator.Runtime;

/// <summary>The type of every mailbox.</summary>
internal sealed class SimulatedMailboxes(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<SimulatedQueue>
{
    /// <summary>Akka.NET numbers these actors across all actor systems of an OS process.</summary>
    private const string Counted = "/system/EventStreamUnsubscriber-";

    public override IMessageQueue Create(IActorRef owner, ActorSystem system)
    {
        var path = owner.Path.ToStringWithoutAddress();
        if (path.StartsWith(Counted, StringComparison.Ordinal)) path = Counted;
        return new SimulatedQueue(path, ((SimulatedScheduler)system.Scheduler).Process);
    }
}

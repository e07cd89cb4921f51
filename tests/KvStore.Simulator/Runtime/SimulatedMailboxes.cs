using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace KvStore.Simulator.Runtime;

/// <summary>The type of every mailbox.</summary>
internal sealed partial class SimulatedMailboxes(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<SimulatedQueue>
{
    /// <summary>Akka.NET numbers these actors across all actor systems of an OS process.</summary>
    [GeneratedRegex(@"^(/system/EventStreamUnsubscriber-|/\w+/StreamSupervisor-)\d+")]
    private static partial Regex Counted { get; }

    public override IMessageQueue Create(IActorRef owner, ActorSystem system)
    {
        var path = Counted.Replace(owner.Path.ToStringWithoutAddress(), "$1");
        return new SimulatedQueue(path, ((SimulatedScheduler)system.Scheduler).Process);
    }
}

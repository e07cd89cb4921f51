using Akka.Actor;
using Akka.Remote;

namespace KvStore.Client.Tests;

/// <summary>Quarantines at once, as Akka.Remote does after a long pause or network partition.</summary>
internal static class Quarantines
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Returns when <paramref name="victim"/> has been notified.</summary>
    public static async Task Impose(ActorSystem by, ActorSystem victim)
    {
        var imposer = (IRemoteActorRefProvider)((ExtendedActorSystem)by).Provider;
        var address = ((ExtendedActorSystem)victim).Provider.DefaultAddress;
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = victim.ActorOf(Props.Create(() => new Listener(imposer.DefaultAddress, told)));
        victim.EventStream.Subscribe(listener, typeof(ThisActorSystemQuarantinedEvent));
        imposer.Quarantine(address, AddressUidExtension.Uid(victim));

        // A system learns of its quarantine when it next connects.
        var target = victim.ActorSelection($"{imposer.DefaultAddress}/user");
        using var calls = new Cancelable(victim.Scheduler);
        victim.Scheduler.Advanced.ScheduleRepeatedly(
            TimeSpan.Zero, TimeSpan.FromMilliseconds(100), () => target.Tell("hello"), calls);
        await told.Task.WaitAsync(Timeout);
        calls.Cancel();
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(Address by, TaskCompletionSource told) => Receive<ThisActorSystemQuarantinedEvent>(quarantined =>
        {
            if (quarantined.RemoteAddress.Equals(by)) told.TrySetResult();
        });
    }
}

using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Protocol;

namespace Petabridge.Cmd.Tests.Host;

/// <summary>
/// Tests the host's client timeouts. Each test shortens one timeout, leaves the others long, and waits only for the disconnect.
/// </summary>
public sealed class HostTimeoutSpec : IAsyncLifetime
{
    private ActorSystem? _system;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system?.Terminate() ?? Task.CompletedTask;

    [Fact]
    public async Task A_client_that_sends_no_handshake_is_disconnected()
    {
        using var client = await ConsoleClient.Connect(await Started("handshake-timeout = 50ms"));
        Assert.Null(await client.Hear());
    }

    [Fact]
    public async Task An_idle_client_is_disconnected()
    {
        using var client = await ConsoleClient.Welcomed(await Started("idle-timeout = 50ms"));
        Assert.Null(await client.Hear());
    }

    [Fact]
    public async Task A_client_that_blocks_a_write_is_disconnected()
    {
        var endpoint = await Started("write-timeout = 50ms, max-pending-bytes = 64 MiB");
        using var client = await ConsoleClient.Welcomed(endpoint);
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var connection = await _system!.ActorSelection("/user/petabridge.cmd/*").ResolveOne(TimeSpan.FromSeconds(10));
        _system.ActorOf(Props.Create(() => new TerminationWatcher(connection, end)));
        await client.Say(new ConsoleMessage.Run("test flood"));
        await end.Task.WaitAsync(TimeSpan.FromSeconds(20));
    }

    private async Task<IPEndPoint> Started(string settings)
    {
        _system = ActorSystem.Create("patience", ConfigurationFactory.ParseString(
            $"akka {{ loglevel = WARNING, log-dead-letters = off }}\npetabridge.cmd {{ port = 0, {settings} }}"));
        var cmd = PetabridgeCmd.Get(_system);
        cmd.RegisterCommandPalette(new TestPalette());
        cmd.Start();
        return (await cmd.Bound)!;
    }

    private sealed class TerminationWatcher : ReceiveActor
    {
        public TerminationWatcher(IActorRef whom, TaskCompletionSource end)
        {
            Context.Watch(whom);
            Receive<Terminated>(_ => end.SetResult());
        }
    }
}

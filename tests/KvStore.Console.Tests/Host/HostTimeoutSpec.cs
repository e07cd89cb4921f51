using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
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
        var expired = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var watcher = _system!.ActorOf(Props.Create(() => new LogWatcher("The client is not reading", expired)));
        _system.EventStream.Subscribe(watcher, typeof(Info));
        using var client = await ConsoleClient.Connect(endpoint);
        // A stall can make even the welcome time out, so the client does not wait for it.
        var hello = ConsoleCodec.Write(new ConsoleMessage.Hello(ConsoleCodec.Version, ""));
        await client.SayBytes([.. hello, .. ConsoleCodec.Write(new ConsoleMessage.Run("test flood"))]);

        await expired.Task.WaitAsync(HangGuard.Timeout);
        ConsoleMessage? heard;
        do heard = await client.Hear();
        while (heard is ConsoleMessage.Welcome or ConsoleMessage.Output);
        Assert.Null(heard);
    }

    private async Task<IPEndPoint> Started(string settings)
    {
        _system = TestNodes.NewSystem("patience", ConfigurationFactory.ParseString(
            $"akka {{ loglevel = INFO, log-dead-letters = off }}\npetabridge.cmd {{ port = 0, {settings} }}"));
        var cmd = PetabridgeCmd.Get(_system);
        cmd.RegisterCommandPalette(new TestPalette());
        cmd.Start();
        return (await cmd.Bound)!;
    }

    private sealed class LogWatcher : ReceiveActor
    {
        public LogWatcher(string words, TaskCompletionSource logged) => Receive<Info>(entry =>
        {
            if (entry.ToString().Contains(words, StringComparison.Ordinal)) logged.TrySetResult();
        });
    }
}

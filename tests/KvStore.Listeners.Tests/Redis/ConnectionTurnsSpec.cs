using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using KvStore.Node.Overload;
using KvStore.Ports;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Ordering;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Listeners.Tests.Redis;

public sealed class ConnectionTurnsSpec : ActorSpec
{
    [Fact]
    public async Task A_command_whose_connection_is_reset_while_it_waits_does_not_start()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndpoint);
        using var socket = await listener.AcceptSocketAsync();
        var gate = new AdmissionGate(Sys.Scheduler, HangGuard.Timeout, ceiling: 0);
        var limits = new RespLimits();
        using var memory = new ConnectionMemory(limits);
        using var metrics = new ListenerMetrics();
        var pipeline =
            new RespPipeline(TestAccounts.Table([]), TestAccounts.Session(), new Pipe().Writer, limits, memory, metrics);
        var command = new PipelinedCommand(pipeline, "SET", RespVersion.Resp2, 0);
        var turns = new ConnectionTurns(gate, ThreadPoolQueue.Instance, socket);
        var queue = new CommandQueue(turns, ThreadPoolQueue.Instance, TimeProvider.System);
        var scope = new CommandScope(CommandScope.Sharing.Alone, CommandScope.Extent.None);

        using (new FullGate(gate))
        {
            _ = queue.Add(new QueuedCommand(command, info: null!, request: default, scope) { Cost = 1 }, hasMoreInput: false);
            client.Close(timeout: 0);
            Assert.True(socket.Poll(HangGuard.Timeout, SelectMode.SelectError));
        }

        await command.End.WaitAsync(HangGuard.Timeout);
        Assert.Throws<ConnectionAbortedException>(() => command.TakeReply());
    }
}

using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Akka.Actor;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace KvStore.Listeners.Tests.Security;

/// <summary>TCP keepalive at every port, on the event loop's sockets and on Kestrel's.</summary>
public sealed class KeepAliveSpec(AccountsFixture node) : IClassFixture<AccountsFixture>, IAsyncLifetime
{
    private const string Loopback = "127.0.0.1";

    private readonly ConcurrentQueue<string> _log = new();
    private readonly ConcurrentQueue<ActorSystem> _systems = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    [Fact]
    public async Task Every_port_probes_an_idle_client_within_five_minutes()
    {
        using var loop = new EventLoop(threads: 1);
        await using var others = await Open(loop, "dynamodb { enabled = on, port = 0 }, resp.cluster { enabled = on, port = 0 }");
        int[] ports = [node.RedisPort, node.RedisClusterPort, node.RemotingPort, node.ConsolePort];
        foreach (var port in ports.Concat(Enumerable.Range(0, 4).Select(index => TestListeners.PortOf(others, index))))
        {
            using var client = new TcpClient(Loopback, port);
            await HangGuard.Until(() => SecondsToProbes(port).Any(seconds => seconds <= 300), $"a keepalive timer at {port}");
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_blocked_worker_that_has_vanished_takes_no_job()
    {
        using var loop = new EventLoop(threads: 1);
        await Task.WhenAll(LoseWorker(loop, "loop"), LoseWorker(loop: null, "kestrel"));
        Assert.DoesNotContain(_log, line => line.StartsWith("Error", StringComparison.Ordinal));
    }

    private async Task LoseWorker(EventLoop? loop, string queue)
    {
        await using var listeners = await Open(loop, "tcp-keepalive = 1s");
        var port = TestListeners.PortOf(listeners, 0);
        using var worker = new TcpClient(Loopback, port);
        await worker.Client.SendAsync(Encoding.ASCII.GetBytes($"BRPOP {queue} 0\r\n"));
        await UntilBlocked(1);
        await HangGuard.Until(
            () => Sockets().All(row => !IsAt(row[2], port) || row[4].StartsWith("00000000:", StringComparison.Ordinal)),
            "the acknowledgment, without which the worker would keep sending");
        DropAllInput(worker.Client);
        await UntilBlocked(0);
        Assert.Equal(":1\r\n$3\r\njob\r\n+OK\r\n", await Ask(port, $"LPUSH {queue} job\r\nRPOP {queue}"));

        Task UntilBlocked(int count) => HangGuard.Until(
            async () => (await Ask(port, "INFO clients")).Contains($"\nblocked_clients:{count}", StringComparison.Ordinal),
            $"{count} blocked clients");
    }

    /// <summary>Starts a further node, because a node can have only one set of listeners.</summary>
    private async Task<WebApplication> Open(EventLoop? loop, string settings)
    {
        var system = TestNodes.NewSystem("kv", TestNodes.ConfigOf(TestNodes.Alone));
        _systems.Enqueue(system);
        var listeners = $"kv-store.listeners {{ resp.port = 0, http.port = 0, console.enabled = off\n{settings} }}";
        return await new ListenerHost(await TestNodes.Start(system), TestListeners.Parse(listeners), tls: null)
        {
            Loop = loop,
            Configure = builder => builder.Logging.AddProvider(new LineLogger(_log.Enqueue)),
        }.Start();
    }

    private static async Task<string> Ask(int port, string commands)
    {
        using var client = new TcpClient(Loopback, port);
        using var replies = new StreamReader(client.GetStream());
        await client.Client.SendAsync(Encoding.ASCII.GetBytes($"{commands}\r\nQUIT\r\n"));
        return await replies.ReadToEndAsync();
    }

    /// <summary>Attaches the packet filter "return 0" (socket(7)), so that the socket answers no probe.</summary>
    private static void DropAllInput(Socket socket)
    {
        const int socketLevel = 1, attachFilter = 26, returnZero = 6;
        var program = GC.AllocateArray<long>(1, pinned: true);
        program[0] = returnZero;
        socket.SetRawSocketOption(
            socketLevel, attachFilter, MemoryMarshal.AsBytes<nint>([1, Marshal.UnsafeAddrOfPinnedArrayElement(program, 0)]));
        GC.KeepAlive(program);
    }

    /// <summary>The kernel lists a keepalive timer as kind 2, in hundredths of a second.</summary>
    private static IEnumerable<long> SecondsToProbes(int port) =>
        from row in Sockets()
        where IsAt(row[1], port) && row[5].StartsWith("02:", StringComparison.Ordinal)
        select Convert.ToInt64(row[5][3..], 16) / 100;

    private static bool IsAt(string address, int port) => address.EndsWith($":{port:X4}", StringComparison.Ordinal);

    private static IEnumerable<string[]> Sockets() => Directory.GetFiles("/proc/net", "tcp*").SelectMany(File.ReadLines)
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
}

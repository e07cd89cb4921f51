using System.Collections.Concurrent;
using System.Diagnostics;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>Client libraries in Sentinel mode, with TLS, an account and default timeouts. Each writes every 0.1 s.</summary>
[Trait("Part", "programs")]
public sealed class SentinelClientsSpec(ITestOutputHelper output)
{
    private const string User = "shop", Password = "a-long-random-password";

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<(string Client, TimeSpan At, string Text)> _lines = [];
    private readonly string[] _clients = ["redis-py", "ioredis", "Sidekiq", "StackExchange.Redis"];

    [Fact]
    public async Task Clients_continue_within_five_seconds_when_their_own_node_is_killed()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(SentinelClientsSpec)), "--tls");
        var ca = cluster.Certificate("ca.pem");
        Assert.Equal("OK", await Ask(1, $"ACL SETUSER {User} on >{Password} ~* &* +@read +@write"));
        for (var node = 1; node <= 3; node++)
        {
            await Waiting.Until(
                async () => (await Ask(node, "SENTINEL MASTER mymaster")).Contains("num-slaves\n2", StringComparison.Ordinal)
                    && await Ask(node, $"AUTH {User} {Password}") == "OK",
                "a node knows the others and the account");
        }
        var master = await Ask(1, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
        // The worst case: the master is also the first sentinel.
        var nodes = Enumerable.Range(1, 3).OrderBy(node => master != $"127.0.0.1\n{cluster.RespPort(node)}").ToList();
        var ports = nodes.ConvertAll(node => $"{cluster.RespPort(node)}");
        using var python = Start(0, "/usr/bin/python3", Source("sentinel.py"));
        using var ioredis = Start(1, "node", Programs.NodeScript("sentinel.mjs"));
        using var sidekiq = Start(2, "ruby", Source("sentinel-sidekiq.rb"));
        var options = ConfigurationOptions.Parse(
            $"{string.Concat(ports.Select(port => $"127.0.0.1:{port},"))}serviceName=mymaster,user={User},password={Password}");
        (options.Ssl, options.CheckCertificateRevocation) = (true, false);
        options.TrustIssuer(ca);
        await using var dotnet = await ConnectionMultiplexer.ConnectAsync(options);
        await UntilAllWrite(dotnet, times: 10);
        Assert.Equal($"127.0.0.1:{ports[0]}", $"{await dotnet.GetDatabase().IdentifyEndpointAsync("dotnet")}");

        var killedAt = _clock.Elapsed;
        await cluster.Kill(nodes[0]);
        await UntilAllWrite(dotnet, times: 60);

        Assert.All(_clients, client =>
        {
            var times = WritesOf(client, killedAt).Prepend(killedAt).Order().ToList();
            var pause = times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max();
            output.WriteLine($"{client} paused for {pause.TotalSeconds:F1} s");
            Assert.InRange(pause.TotalSeconds, 0, 5);
        });

        async Task<string> Ask(int node, string command) =>
            (await Programs.RedisCli(cluster.RespPort(node), ["--tls", "--cacert", ca, .. command.Split(' ')])).Output;

        ChildProcess Start(int client, string program, string script) =>
            new([program, script, ca, User, Password, .. ports], line => Record(client, line));
    }

    private static string Source(string name) =>
        Path.Combine(Programs.Root, "tests", "KvStore.EndToEnd.Tests", "RealClients", name);

    private void Record(int client, string text) => _lines.Enqueue((_clients[client], _clock.Elapsed, text));

    private IEnumerable<TimeSpan> WritesOf(string client, TimeSpan since) =>
        _lines.Where(line => line.Client == client && line.Text == "ok" && line.At > since).Select(line => line.At);

    /// <summary>As in a web application, the .NET client's requests do not wait for each other.</summary>
    private async Task UntilAllWrite(ConnectionMultiplexer dotnet, int times)
    {
        var since = _clock.Elapsed;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (Array.Find(_clients, client => WritesOf(client, since).Count() < times) is { } late)
        {
            if (_clock.Elapsed - since > TimeSpan.FromMinutes(1))
                Assert.Fail($"{late} hangs:\n{string.Join('\n', _lines.Where(line => line.Client == late).TakeLast(20))}");
            _ = dotnet.GetDatabase().StringIncrementAsync("dotnet").ContinueWith(
                write => Record(3, write.IsCompletedSuccessfully ? "ok" : $"{write.Exception?.Message}"), TaskScheduler.Default);
            await pace.WaitForNextTickAsync();
        }
    }
}

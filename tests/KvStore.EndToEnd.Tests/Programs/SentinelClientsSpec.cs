using System.Collections.Concurrent;
using System.Diagnostics;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Client libraries in Sentinel mode, with TLS and an account that has only the manual's channels. Each writes, and is sent a
/// message, every 0.1 s. The master is also the first sentinel, which is the worst case.
/// </summary>
[Trait("Part", "programs")]
public sealed class SentinelClientsSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private const string User = "shop", Password = "a-long-random-password", Dotnet = "StackExchange.Redis";
    private const string Written = "ok", Heard = "heard";

    private static readonly RedisChannel News = RedisChannel.Literal("news");
    private static readonly string[] Manual = File.ReadAllLines(Path.Combine(Programs.Root, "docs", "clients", "sentinel.md"));

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<(string Client, TimeSpan At, string Text)> _lines = [];
    private readonly List<(string Client, string Text)> _expected = [];
    private readonly List<IDisposable> _clients = [];
    private RealCluster _cluster = null!;
    private ConnectionMultiplexer _publisher = null!, _dotnet = null!;

    /// <summary>The nodes, the master first.</summary>
    private List<int> _nodes = [];

    private string Ca => _cluster.Certificate("ca.pem");

    public async Task InitializeAsync() =>
        _cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(SentinelClientsSpec)), "--tls");

    public async Task DisposeAsync()
    {
        foreach (var client in _clients) client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Clients_continue_within_five_seconds_when_their_own_node_is_killed()
    {
        await StartClients(hasTimeouts: false);
        Start("Sidekiq", "ruby", Source("sentinel-sidekiq.rb"), _nodes, hasTimeouts: false);
        await UntilAllWork(times: 10);

        var killedAt = _clock.Elapsed;
        await _cluster.Kill(_nodes[0]);
        await UntilAllWork(times: 60);

        AssertPauses(killedAt, maxSeconds: 5);
    }

    [Fact]
    public async Task Clients_with_the_timeouts_of_the_manual_leave_a_frozen_master_within_ten_seconds()
    {
        await StartClients(hasTimeouts: true);
        // Only an event can move this client: it has no timeouts, and its sentinel is not the master.
        const string Listening = "node-redis without timeouts";
        Start(Listening, "node", Programs.NodeScript("sentinel-node-redis.mjs"), Enumerable.Reverse(_nodes), hasTimeouts: false);
        _expected.Add((Listening, Heard));
        await UntilAllWork(times: 10);

        var master = _cluster.Pid(_nodes[0]);
        var frozenAt = _clock.Elapsed;
        Posix.Signal(master, Posix.SigStop);
        try
        {
            await UntilAllWork(times: 60);
        }
        finally
        {
            Posix.Signal(master, Posix.SigKill);
        }

        AssertPauses(frozenAt, maxSeconds: 10);
    }

    private static string Source(string name) =>
        Path.Combine(Programs.Root, "tests", "KvStore.EndToEnd.Tests", "RealClients", name);

    /// <summary>Returns the code spans in a client's row of the table under a heading.</summary>
    private static IEnumerable<string> InManual(string heading, string client) => Manual
        .SkipWhile(line => line != $"## {heading}").First(line => line.StartsWith($"| {client}", StringComparison.Ordinal))
        .Split('`').Where((_, index) => index % 2 == 1);

    private async Task<string> Ask(int node, string command) =>
        (await Programs.RedisCli(_cluster.RespPort(node), ["--tls", "--cacert", Ca, .. command.Split(' ')])).Output;

    private async Task CreateAccount()
    {
        const string Commands = "+@read +@write +@transaction +@scripting +@pubsub +@connection +info +role +sentinel";
        string[] libraries = ["node-redis", "ioredis", Dotnet];
        var channels = libraries.SelectMany(library => InManual("Channels", library)).Distinct().Select(name => $"&{name}");
        Assert.Equal("OK", await Ask(1, $"ACL SETUSER {User} on >{Password} ~* &{News} {string.Join(' ', channels)} {Commands}"));
        for (var node = 1; node <= 3; node++)
        {
            await Waiting.Until(
                async () => (await Ask(node, "SENTINEL MASTER mymaster")).Contains("num-slaves\n2", StringComparison.Ordinal)
                    && await Ask(node, $"AUTH {User} {Password}") == "OK",
                "a node knows the others and the account");
        }
    }

    private async Task StartClients(bool hasTimeouts)
    {
        await CreateAccount();
        var master = await Ask(1, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
        _nodes = [.. Enumerable.Range(1, 3).OrderBy(node => master != $"127.0.0.1\n{_cluster.RespPort(node)}")];
        _publisher = await Connect(AddressOf(_nodes[2]));

        var timeouts = hasTimeouts ? InManual("Timeouts", Dotnet).First() : "";
        _dotnet = await Connect($"{string.Join(',', _nodes.Select(AddressOf))},serviceName=mymaster,{timeouts}");
        Assert.Equal(AddressOf(_nodes[0]), $"{await _dotnet.GetDatabase().IdentifyEndpointAsync("dotnet")}");
        await _dotnet.GetSubscriber().SubscribeAsync(News, (_, _) => Record(Dotnet, Heard));
        _expected.Add((Dotnet, Written));

        Start("redis-py", "/usr/bin/python3", Source("sentinel.py"), _nodes, hasTimeouts);
        Start("ioredis", "node", Programs.NodeScript("sentinel.mjs"), _nodes, hasTimeouts);
        Start("node-redis", "node", Programs.NodeScript("sentinel-node-redis.mjs"), _nodes, hasTimeouts);
        _expected.AddRange([.. _expected.Select(writer => (writer.Client, Heard))]);
    }

    private string AddressOf(int node) => $"127.0.0.1:{_cluster.RespPort(node)}";

    private async Task<ConnectionMultiplexer> Connect(string configuration)
    {
        var options = ConfigurationOptions.Parse($"{configuration},user={User},password={Password},ssl=true");
        options.CheckCertificateRevocation = false;
        options.TrustIssuer(Ca);
        var connection = await ConnectionMultiplexer.ConnectAsync(options);
        _clients.Add(connection);
        return connection;
    }

    private void Start(string client, string program, string script, IEnumerable<int> sentinels, bool hasTimeouts)
    {
        string[] command = [program, script, Ca, User, Password, .. sentinels.Select(node => $"{_cluster.RespPort(node)}")];
        _clients.Add(new ChildProcess(
            command, line => Record(client, line), start => start.Environment["TIMEOUTS"] = hasTimeouts ? "on" : "off"));
        _expected.Add((client, Written));
    }

    private void Record(string client, string text) => _lines.Enqueue((client, _clock.Elapsed, text));

    private IEnumerable<TimeSpan> TimesOf((string Client, string Text) expected, TimeSpan since) =>
        _lines.Where(line => (line.Client, line.Text) == expected && line.At > since).Select(line => line.At);

    /// <summary>As in a web application, the .NET client's requests do not wait for each other.</summary>
    private async Task UntilAllWork(int times)
    {
        var since = _clock.Elapsed;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (_expected.FindAll(expected => TimesOf(expected, since).Count() < times) is [var late, ..] allLate)
        {
            if (_clock.Elapsed - since > TimeSpan.FromMinutes(1))
            {
                var lastLines = _lines.Where(line => line.Client == late.Client).TakeLast(5);
                Assert.Fail($"Missing: {string.Join(", ", allLate)}\n{string.Join('\n', lastLines)}");
            }
            _ = _dotnet.GetDatabase().StringIncrementAsync("dotnet").ContinueWith(
                write => Record(Dotnet, write.IsCompletedSuccessfully ? Written : $"{write.Exception?.Message}"),
                TaskScheduler.Default);
            await _publisher.GetSubscriber().PublishAsync(News, "text", CommandFlags.FireAndForget);
            await pace.WaitForNextTickAsync();
        }
    }

    private void AssertPauses(TimeSpan since, int maxSeconds) => Assert.All(_expected, expected =>
    {
        var times = TimesOf(expected, since).Prepend(since).Order().ToList();
        var pause = times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max();
        output.WriteLine($"{expected} paused for {pause.TotalSeconds:F1} s");
        Assert.InRange(pause.TotalSeconds, 0, maxSeconds);
    });
}

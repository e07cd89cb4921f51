using KvStore.Core.Tests.Checking;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// The checked clients that run during an upgrade: Redis and .NET clients, in the default bucket and in a strong bucket.
/// </summary>
internal sealed class UpgradeLoad : IDisposable
{
    public const string Strong = "locks";

    private static readonly int Step = TestLength.Of(1, 30);
    private readonly Traffic _values;
    private readonly RegisterClients _registers;
    private readonly DotnetTraffic[] _programs;

    public UpgradeLoad(NodeGroup group, NodeBuild earlier)
    {
        int[] ports = [.. group.Nodes.Select(node => node.Ports.Resp)];
        string[] nodes = [.. group.Nodes.Select(node => $"127.0.0.1:{node.Ports.Remoting}")];
        _values = Traffic.Start(ports, rate: TestLength.Of(100, 500), keys: TestLength.Of(100, 2_000));
        _registers = RegisterClients.Start(ports, Strong, keys: 32);
        Transactions = new UpgradeTransactions(ports);
        Pipelines = new UpgradePipelines(ports);
        _programs = [.. new[] { NodeBuild.Today, earlier }.DistinctBy(build => build.Cli)
            .Select(build => new DotnetTraffic(build, nodes, Strong))];
    }

    public UpgradeTransactions Transactions { get; }

    public UpgradePipelines Pipelines { get; }

    /// <summary>Waits until every kind of client has made progress.</summary>
    public Task Goes() => Task.WhenAll(
    [
        _values.Goes(20 * Step), _registers.Go(2 * Step), Transactions.Go(10 * Step), Pipelines.Go(5 * Step),
        .. _programs.Select(program => program.Goes(4 * Step)),
    ]);

    public string Report() => _values.Report();

    /// <summary>
    /// Stops the clients. Checks that no reply was wrong, and that every acknowledged write can be read through the given node.
    /// </summary>
    public async Task StopAndCheck(RealNode through, ITestOutputHelper output)
    {
        var histories = await _registers.Stop();
        await _values.Stop(through.Ports.Resp);
        output.WriteLine($"Redis port, default bucket: {_values.Report()}");
        output.WriteLine($"Redis port, strong bucket: {histories.Sum(history => history.Count)} calls, "
            + $"{histories.Sum(history => history.Count(call => call.IsUnknown))} of unknown outcome");
        foreach (var program in _programs) output.WriteLine(await program.Stop());
        output.WriteLine(await Transactions.StopAndCheck(through.Ports.Resp));
        output.WriteLine(await Pipelines.StopAndCheck(through.Ports.Resp));
        Assert.Empty(_values.Violations);
        Assert.All(histories, history => Assert.Equal(LinearizabilityVerdict.Linearizable, WglChecker.Check(history)));
    }

    public void Dispose()
    {
        _values.Dispose();
        _registers.Dispose();
        foreach (var program in _programs) program.Dispose();
    }
}

using System.Net.Http.Headers;

namespace KvStore.Cli.Demo;

/// <summary>
/// What kv demo does and says: it takes one shopping cart through a node failure and a network partition. Runs once; not
/// thread-safe.
/// <para>Invariant: every result that it prints was read from a node, and an unexpected result ends the demo.</para>
/// </summary>
internal sealed class DemoSteps(DemoCluster cluster, CancellationToken cancelled)
{
    private const string FirstCart = "milk";
    private const string SecondCart = "milk,tea";
    private const string MajorityCart = "milk,tea,jam";
    private const string MinorityCart = "milk,tea,oil";

    private const int MaxKeysToTry = 100;

    private readonly DemoObserver _observer = new(cluster, cancelled);
    private readonly DemoPrinter _printer = new(cluster.Nodes);
    private string _key = "";

    private DemoNode Node1 => cluster.Nodes[0];

    private DemoNode Node2 => cluster.Nodes[1];

    private DemoNode Node3 => cluster.Nodes[2];

    public async Task Run()
    {
        await StartCluster();
        await WriteAndRead();
        await KillNode();
        await RestartNode();
        await WriteConcurrently();
        await HealPartition();
        await ResolveSiblings();
    }

    private async Task StartCluster()
    {
        DemoPrinter.Line($"Starting {DemoCluster.Size} nodes in {cluster.Path}");
        await cluster.Start(cancelled);
        await _observer.UntilConnected(cluster.Nodes);
        _key = await ChooseKey();
        var (n, r, w) = await Node1.Quorum(cancelled);
        DemoPrinter.Line($"Each key has {n} replicas. A write waits for {w} of them, and a read for {r}.");
    }

    private async Task WriteAndRead()
    {
        _printer.Step("Write through one node, and read through another");
        await Put(Node1, FirstCart);
        // A read before the last replica has the write would repair it.
        await UntilReplicasHold(FirstCart);
        await Get(Node2, FirstCart);
        await ShowReplicas(FirstCart);
        DemoPrinter.Detail("The vector clock counts the writes that each node coordinated. n1 is node 1.");
    }

    private async Task KillNode()
    {
        _printer.Step($"Kill {Node3}, and go on");
        var pid = cluster.Kill(Node3);
        DemoPrinter.Detail($"SIGKILL to process {pid}");
        await _observer.UntilConnected(Node1, Node2);
        await Put(Node1, SecondCart);
        await Get(Node2, SecondCart);
        await ShowReplicas(SecondCart);
        foreach (var (holder, hints) in await _observer.UntilHinted(Node3))
            DemoPrinter.Detail($"Node {holder.Number} keeps {hints} hint for {Node3}: a record of the write that it missed.");
    }

    private async Task RestartNode()
    {
        _printer.Step($"Restart {Node3}, and let the hint heal it");
        var before = await _observer.CountRepairs();
        await cluster.Restart(Node3, cancelled);
        await _observer.UntilHintsAreDelivered(Node3);
        await ShowReplicas(SecondCart);
        var after = await _observer.CountRepairs();
        var repairs = after.Since(before);
        Require(repairs.AreOnlyHints, $"{Node3} was not healed by a hint alone. {repairs}");
        DemoPrinter.Detail($"{repairs}");
    }

    private async Task WriteConcurrently()
    {
        _printer.Step($"Cut {Node3} off the network, and write on both sides");
        await _observer.UntilConnected(cluster.Nodes);
        await Node3.Isolate(cancelled);
        await _observer.UntilConnected(Node1, Node2);
        await _observer.UntilConnected(Node3);
        await Put(Node1, MajorityCart);
        await Put(Node3, MinorityCart, w: 1);
        var majority = await ShowReplica(Node1, MajorityCart);
        await ShowReplica(Node2, MajorityCart);
        var minority = await ShowReplica(Node3, MinorityCart);
        var areConcurrent = !majority.Covers(minority) && !minority.Covers(majority);
        Require(areConcurrent, "the clocks of the two writes are not concurrent.");
        DemoPrinter.Detail("Each side's clock has a write that the other lacks: they are concurrent.");
    }

    private async Task HealPartition()
    {
        _printer.Step($"Reconnect {Node3}: both values are kept, as siblings");
        await Node3.Reconnect(cancelled);
        await _observer.UntilConnected(cluster.Nodes);
        await ShowReplicas(MajorityCart, MinorityCart);
    }

    private async Task ResolveSiblings()
    {
        _printer.Step("Merge the siblings, and write with the causal context of the read");
        var siblings = await _observer.UntilHolds(Node1, _key, [MajorityCart, MinorityCart]);
        var (values, context) = await Get(Node1, MajorityCart, MinorityCart);
        var merged = string.Join(',', values.SelectMany(cart => cart.Split(',')).Distinct());
        await Put(Node1, merged, context: context);
        var replicas = await ShowReplicas(merged);
        Require(replicas.All(replica => replica.Covers(siblings)), "the new clock does not cover both siblings.");
        DemoPrinter.Detail("The new clock covers both siblings, so the merged value replaces them.");
    }

    /// <summary>Returns a key that node 1 coordinates, so that the clocks are the same in every run.</summary>
    private async Task<string> ChooseKey()
    {
        foreach (var key in Enumerable.Range(1, MaxKeysToTry).Select(number => $"cart:{number}"))
        {
            if (await Node1.IsFirstPrimaryOf(key, cancelled)) return key;
        }
        throw new CliException(ExitCode.Failed, $"{Node1} is the first primary of none of {MaxKeysToTry} keys.");
    }

    private async Task Put(DemoNode node, string value, int? w = null, EntityTagHeaderValue? context = null)
    {
        await node.Put(_key, value, w, context, cancelled);
        var quorum = w is null ? "" : $", waiting for {w} replica";
        DemoPrinter.Detail($"PUT {_key} = {value} through {node}{quorum} -> OK");
    }

    private async Task<(IReadOnlyList<string> Values, EntityTagHeaderValue Context)> Get(DemoNode node, params string[] expected)
    {
        var read = await node.Get(_key, cancelled);
        var values = string.Join(" and ", read.Values);
        Require(read.Values.SequenceEqual(expected), $"{node} returned {values} instead of {string.Join(" and ", expected)}.");
        DemoPrinter.Detail($"GET {_key} through {node} -> {values}");
        return read;
    }

    private async Task UntilReplicasHold(params string[] expected)
    {
        foreach (var node in cluster.Nodes) await _observer.UntilHolds(node, _key, expected);
    }

    /// <summary>Prints each node's replica once it has the expected values. Returns those of the running nodes.</summary>
    private async Task<List<DemoCopy>> ShowReplicas(params string[] expected)
    {
        var replicas = new List<DemoCopy>();
        foreach (var node in cluster.Nodes)
        {
            if (cluster.IsKilled(node)) DemoPrinter.Down(node);
            else replicas.Add(await ShowReplica(node, expected));
        }
        return replicas;
    }

    private async Task<DemoCopy> ShowReplica(DemoNode node, params string[] expected)
    {
        var replica = await _observer.UntilHolds(node, _key, expected);
        _printer.Holds(node, replica);
        return replica;
    }

    private static void Require(bool isExpected, string failure)
    {
        if (!isExpected) throw new CliException(ExitCode.Failed, failure);
    }
}

using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using KvStore.Benchmarks.Bulk;
using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Sites;

/// <summary>Replaces a node of each site, and then one without the delay between the sites.</summary>
internal static class SiteRefillPart
{
    private const int ValueBytes = 1024, KeysPerMiB = (1 << 20) / ValueBytes;

    public static async Task Run(SiteTestbed testbed)
    {
        var lost = testbed.Options.Text("lose").Split(',');
        var size = testbed.Options.Number("refill-mib", 1, 100_000);
        Console.WriteLine($"\n| {testbed.Nodes} nodes, {size} MiB | site | refill | without delay | share of that rate |");
        Console.WriteLine("|---|---|--:|--:|--:|");
        foreach (var bucket in testbed.Options.Text("refill-buckets").Split(','))
        {
            await using var cluster = await testbed.NewCluster();
            if (bucket == StrongKeysBucket.Name) StrongKeysBucket.CreateIn(cluster.Group);
            Load(cluster.Group[1], bucket, size);
            await Waiting.UntilHintsAreDelivered(cluster.Group.HttpApis);
            var times = new List<double>();
            foreach (var site in lost) times.Add(await Replace(testbed, cluster, site));
            await cluster.SetDelay([0, 0, 0]);
            var undelayed = await Replace(testbed, cluster, lost[^1]);
            foreach (var (site, time) in lost.Zip(times))
            {
                var share = FaultResult.Marked($"{undelayed / time:F2}", time <= 2 * undelayed);
                Console.WriteLine($"| `{bucket}` | {site} | {time:F1} s | {undelayed:F1} s | {share} |");
            }
            using var connection = Connect(cluster.Group.Nodes[^1], bucket);
            if (Request.NumberIn(connection.Call("DBSIZE")) is var keys && keys != size * KeysPerMiB)
                throw new IOException($"The bucket {bucket} has {keys} of {size * KeysPerMiB} keys after the refills.");
        }
    }

    private static RespConnection Connect(RealNode node, string bucket) =>
        Request.Connect(node.Ports.RespEndpoint, bucket == StrongKeysBucket.Name);

    /// <summary>A new cluster on a busy machine may refuse writes, which are sent again.</summary>
    private static void Load(RealNode node, string bucket, int mebibytes)
    {
        using var connection = Connect(node, bucket);
        connection.Require("DEL", "ready");
        foreach (var chunk in Enumerable.Range(0, mebibytes * KeysPerMiB).Chunk(KeysPerMiB))
        {
            var clock = Stopwatch.StartNew();
            for (var keys = chunk; keys.Length > 0; keys = Array.FindAll(keys, _ => connection.Read().Span[0] == '-'))
            {
                if (clock.Elapsed.TotalMinutes > 1) throw new IOException("Writes keep failing. Is the machine busy?");
                foreach (var key in keys)
                    connection.Write("SET"u8, Encoding.ASCII.GetBytes($"key{key}"), RandomNumberGenerator.GetBytes(ValueBytes));
                connection.Flush();
            }
        }
    }

    /// <summary>Returns the seconds from the commit until the lost node has left the ring.</summary>
    private static async Task<double> Replace(SiteTestbed testbed, SiteCluster cluster, string site)
    {
        var lost = cluster.NodesOf(site).First(node => node.IsRunning);
        await lost.Kill();
        var via = cluster.Group.Nodes.First(node => node.IsRunning);
        var oldId = NodeGroup.IdOf(lost.Number);
        var newId = NodeGroup.IdOf(cluster.Group.Nodes.Count + 1);
        var added = testbed.Setup.Join(cluster, site, $"kv-store.node.id = \"{newId}\"", via.Number);
        await Waiting.Until(() => Lists("newcomers", newId), "the new node asks to join");
        ProcessorLoad.AwaitIdle();
        await via.Api.Post($"ring/replace?id={oldId}&by={newId}");
        await via.Api.Get("ring/plan");
        await via.Api.Post("ring/commit");
        var clock = Stopwatch.StartNew();
        await Waiting.Until(async () => !await Lists("members", oldId), "the node is replaced", everyMilliseconds: 100);
        var seconds = clock.Elapsed.TotalSeconds;
        Console.Error.WriteLine($"{DateTime.Now:T} node {added.Number} in {site}: {seconds:F1} s");
        await added.UntilReady();
        return seconds;

        async Task<bool> Lists(string list, string id) =>
            (await via.Api.Get("ring")).GetProperty(list).GetRawText().Contains(id, StringComparison.Ordinal);
    }
}

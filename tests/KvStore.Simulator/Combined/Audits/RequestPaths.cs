using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tables;

namespace KvStore.Simulator.Combined.Audits;

/// <summary>
/// Sends requests of every kind to a cluster that has recovered, whichever features it has run. Each must succeed at its first
/// attempt. Every node and every bucket gets Redis commands.
/// </summary>
internal sealed class RequestPaths(Testbed testbed)
{
    private const string Table = "probes";

    private static readonly string[] Buckets = [RedisCluster.Default, .. Enum.GetValues<BucketPolicy>().Select(PolicyNames.Of)];

    private readonly List<string> _violations = [];

    public async Task<IEnumerable<string>> Check()
    {
        var nodes = testbed.Serving;
        var first = testbed.World.Random.Next(Buckets.Length);
        var commands = Enumerable.Range(first, Math.Max(nodes.Length, Buckets.Length))
            .Select(probe => SendCommands(nodes[probe % nodes.Length], Buckets[probe % Buckets.Length], $"probe{probe}"));
        await Task.WhenAll([.. commands, UseTable(nodes), UseApplication()]);
        return _violations;
    }

    private async Task SendCommands(int node, string bucket, string key)
    {
        (string Command, string Reply)[] script =
        [
            ($"SET {key} value", "+OK"), ($"GET {key}", "$value"), ($"DEL {key}", ":1"), ($"RPUSH {key}a x", ":1"),
            ($"LMOVE {key}a {key}b LEFT LEFT", "$x"), ("MULTI", "+OK"), ($"INCR {key}c", "+QUEUED"), ($"LLEN {key}b", "+QUEUED"),
            ("EXEC", "*[:1 :1]"), ($"GET {key}c", "$1"),
        ];
        var connection = await testbed.Redis.Connect(node, bucket);
        foreach (var (command, expected) in script)
            Require($"{command} in {bucket} at n{node + 1}", expected, $"{await connection.Ask(command)}");
        if (bucket == Buckets[testbed.Mix.Nodes % Buckets.Length])
            Require($"KEYS in {bucket} at n{node + 1}", $"*[${key}c]", $"{await connection.Ask($"KEYS {key}c")}");
        connection.Close();
    }

    private async Task UseTable(int[] nodes)
    {
        var session = new TableSession(testbed.World, testbed.Nodes);
        Require("CreateTable", RequestResult.Done, (await session.Try(table => table.Create(), Table, nodes[0])).Result);
        foreach (var node in nodes)
        {
            var key = TableRequests.Key($"probe{node}");
            Require($"PutItem at n{node + 1}", RequestResult.Done, (await session.Try(one => one.Put(key), Table, node)).Result);
            Require($"GetItem at n{node + 1}", true, (await session.Try(one => one.Get(key), Table, node)).Reply is not null);
        }
    }

    private async Task UseApplication()
    {
        var application = testbed.StartApplication();
        foreach (var kind in Enum.GetValues<ChangeKind>())
            Require($"the client's {kind}", WriteStatus.Done, await KeyWorkload.Change(application.Client, kind, $"probe{kind}"));
        Require("the journal", "event", (await new Entity(application, "probe").Append("event"))?.Single());
    }

    private void Require<T>(string request, T expected, T actual)
    {
        if (!Equals(expected, actual)) _violations.Add($"{request} has returned '{actual}' instead of '{expected}'");
    }
}

using System.Diagnostics;
using System.Net;
using KvStore.Benchmarks.Engine;

namespace KvStore.Benchmarks.Requests;

/// <summary>Measures the DynamoDB port of three nodes: items, transactions, large item collections, global indexes.</summary>
internal static class DynamoDbPart
{
    private const int BatchItems = 25, PageItems = 100, SmallCollection = 1000, LargeCollection = 1_000_000;

    private const string Index = """
        "GlobalSecondaryIndexes":[{"IndexName":"by-g","KeySchema":[{"AttributeName":"g","KeyType":"HASH"}],
        "Projection":{"ProjectionType":"ALL"}}],
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Random, so that the engines cannot compress the values away.</summary>
    private static readonly string Text = new(Random.Shared.GetItems<char>("abcdefghijklmnopqrstuvwxyz0123456789", 1 << 20));

    public static void Print(Testbed testbed) => OnNewCluster(testbed, own =>
    {
        Items(testbed, own);
        GlobalIndex(testbed.Plan, own);
        Collections(testbed.Plan, own);
    });

    public static void PrintTransactions(Testbed testbed) => OnNewCluster(testbed, own => Transactions(testbed.Plan, own));

    public static Subject SubjectOf(string name, RequestsPlan plan, NodeGroup cluster) => new(
        name, plan, [.. cluster.Nodes.Select(node => new IPEndPoint(IPAddress.Loopback, node.Ports.DynamoDb))],
        [.. cluster.Nodes.Select(node => node.Pid)], cluster.Nodes);

    private static void OnNewCluster(Testbed testbed, Action<Subject> measure)
    {
        using var cluster = testbed.StartCluster(testbed.Plan.App, 3, servesDynamoDb: true);
        Testbed.WaitUntilServing(cluster);
        measure(SubjectOf(Testbed.ThisBuild, testbed.Plan, cluster));
    }

    private static void Items(Testbed testbed, Subject own)
    {
        const string Heading = "Items of 1 KB at 64 connections: three synced copies, beside one that is not synced";
        if (!Dynalite.IsInstalled)
        {
            Console.WriteLine($"\n{Heading}: **not run**, because dynalite is missing. eng/install-test-tools installs it.");
            return;
        }
        var plan = testbed.Plan;
        using var server = testbed.StartDynalite();
        var peer = new Subject(Dynalite.Name, plan, [server.Endpoint], [server.ProcessId], []);
        var put = Put("items", plan.Keys, _ => "");
        (string Title, DynamoDbLoad Load)[] loads =
            [("`PutItem`", put), ("`GetItem`", Get(plan.Keys, "false")), ("`GetItem`, consistent", Get(plan.Keys, "true"))];
        foreach (var (subject, warmUp) in new[] { (own, plan.WarmUp), (peer, plan.PeerWarmUp) })
        {
            CreateTable(subject, "items");
            put.SendEach(subject);
            for (var second = 0; second < warmUp; second++) loads[second % loads.Length].Load.RunFor(subject, 1);
        }
        Report.ComparisonHead(Heading, own.Name, peer.Name);
        foreach (var (title, load) in loads)
        {
            var pair = Rounds.Alternate(plan.Rounds, () => Measure(plan, own, load), () => Measure(plan, peer, load));
            Report.Compare(title, Figure.Rate, pair);
            foreach (var figure in (Figure[])[Figure.P99, Figure.Cpu, Figure.LoadCpu]) Report.Compare("", figure, pair);
        }
        Report.Errors(own, peer);
    }

    /// <summary>Each request has a new token, as the SDKs send one. The items are taken in turn, so that none conflict.</summary>
    private static void Transactions(RequestsPlan plan, Subject own)
    {
        CreateTable(own, "transacted");
        var put = Put("transacted", plan.Keys, _ => "");
        var next = 0;
        var transaction = new DynamoDbLoad("TransactWriteItems", _ => $$"""
            {"ClientRequestToken":"{{Guid.NewGuid()}}","TransactItems":[{{Action()}},{{Action()}}]}
            """, Count: 1, "{}");
        put.SendEach(own);
        for (var second = 0; second < plan.WarmUp; second++) (second % 4 == 0 ? put : transaction).RunFor(own, 1);
        Report.ComparisonHead("A transaction that puts two items of 1 KB", "`TransactWriteItems`", "`PutItem`");
        foreach (var connections in (int[])[64, 1])
        {
            var pair = Rounds.Alternate(
                plan.Rounds, () => Measure(plan, own, transaction with { Connections = connections }),
                () => Measure(plan, own, put with { Connections = connections }));
            Report.Compare(connections == 1 ? "1 connection" : $"{connections} connections", Figure.Cpu, pair);
            Report.Compare("", Figure.Rate, pair);
        }
        Report.Errors(own);

        string Action() => $$"""{"Put":{{put.Body(next = (next + 1) % plan.Keys)}} }""";
    }

    private static void Collections(RequestsPlan plan, Subject own)
    {
        int[] sizes = [Math.Clamp(PageItems * plan.Keys, SmallCollection, LargeCollection), SmallCollection];
        CreateTable(own, "collections");
        var queries = new DynamoDbLoad[sizes.Length];
        foreach (var (collection, size) in sizes.Index())
        {
            var fill = new DynamoDbLoad(
                "BatchWriteItem", batch => Batch(collection, batch), size / BatchItems, "\"UnprocessedItems\":{}");
            (fill with { Connections = 16 }).SendEach(own);
            queries[collection] = new DynamoDbLoad(
                "Query", first => Page(collection, first), size - PageItems, $"\"Count\":{PageItems}")
            {
                Connections = 4,
            };
            queries[collection].RunFor(own, plan.PeerWarmUp);
        }
        Report.ComparisonHead(
            $"`Query` of {PageItems} items in one item collection", $"{sizes[0]:N0} items", $"{sizes[1]:N0} items");
        var pair = Rounds.Alternate(plan.Rounds, () => Measure(plan, own, queries[0]), () => Measure(plan, own, queries[1]));
        Report.Compare("4 connections", Figure.Cpu, pair);
        Report.Compare("", Figure.Rate, pair);
        Report.Errors(own);
    }

    private static void GlobalIndex(RequestsPlan plan, Subject own)
    {
        CreateTable(own, "indexed", hasIndex: true);
        var writes = Put("indexed", plan.Keys, key => $$""","g":{"S":"group-{{key}}"}""") with { Connections = 16 };
        writes.RunFor(own, plan.PeerWarmUp);
        Report.Heading("From the sending of a `PutItem` until another node returns the item from a global index");
        Report.Row("other writes to the table", "samples", "p50, ms", "p99, ms");
        Console.WriteLine("|---|---:|---:|---:|");
        var seconds = plan.Rounds * plan.Seconds;
        foreach (var isBusy in (bool[])[false, true])
        {
            var others =
                isBusy ? Task.Factory.StartNew(() => writes.RunFor(own, seconds), TaskCreationOptions.LongRunning) : null;
            var delays = IndexDelays(own, seconds);
            var p99 = delays.Percentile(0.99) / 1e6;
            Report.Row(
                others?.Result is { } load ? $"16 connections, {load.Operations / load.Seconds:N0} ops/s" : "none",
                $"{delays.Count:N0}", $"{delays.Percentile(0.5) / 1e6:N1}", $"{p99:N1}");
        }
        Report.Errors(own);
    }

    private static LatencyHistogram IndexDelays(Subject own, int seconds)
    {
        using DynamoDbConnection writer = new(own.EndpointOf(0)), reader = new(own.EndpointOf(1));
        var delays = new LatencyHistogram();
        for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalSeconds < seconds;)
        {
            var value = $$"""{"S":"{{Guid.NewGuid():N}}"}""";
            var sent = Stopwatch.StartNew();
            writer.Call("PutItem", $$"""{"TableName":"indexed","Item":{"p":{{value}},"s":{"N":"0"},"g":{{value}} } }""");
            var query = $$"""
                {"TableName":"indexed","IndexName":"by-g","KeyConditionExpression":"g = :g",
                "ExpressionAttributeValues":{":g":{{value}} } }
                """;
            while (!reader.Call("Query", query).Contains("\"Count\":1", StringComparison.Ordinal))
            {
                if (sent.Elapsed > Patience) throw new IOException("An item did not reach its global index.");
                Thread.Sleep(1);
            }
            delays.Add((long)sent.Elapsed.TotalNanoseconds);
        }
        return delays;
    }

    private static Sample Measure(RequestsPlan plan, Subject subject, DynamoDbLoad load) =>
        subject.Measure(() => load.RunFor(subject, plan.Seconds));

    public static void CreateTable(Subject subject, string name, bool hasIndex = false) =>
        CreateTable(subject.EndpointOf(0), name, hasIndex);

    public static void CreateTable(IPEndPoint endpoint, string name, bool hasIndex = false)
    {
        using var connection = new DynamoDbConnection(endpoint);
        var indexKey = hasIndex ? """,{"AttributeName":"g","AttributeType":"S"}""" : "";
        connection.Call("CreateTable", $$"""
            {"TableName":"{{name}}","BillingMode":"PAY_PER_REQUEST",{{(hasIndex ? Index : "")}}
            "AttributeDefinitions":[{"AttributeName":"p","AttributeType":"S"},
            {"AttributeName":"s","AttributeType":"N"}{{indexKey}}],
            "KeySchema":[{"AttributeName":"p","KeyType":"HASH"},{"AttributeName":"s","KeyType":"RANGE"}]}
            """);
        var waited = Stopwatch.StartNew();
        while (connection.Call("DescribeTable", $$"""{"TableName":"{{name}}"}""").Contains("CREATING", StringComparison.Ordinal))
        {
            if (waited.Elapsed > Patience) throw new IOException($"The table {name} did not become active.");
            Thread.Sleep(50);
        }
    }

    public static DynamoDbLoad Put(string table, int keys, Func<int, string> moreAttributes) => new(
        "PutItem",
        key => $$"""{"TableName":"{{table}}","Item":{ {{KeyOf(key, 0)}},"v":{{Value(1000)}}{{moreAttributes(key)}} } }""",
        keys, "{}");

    private static DynamoDbLoad Get(int keys, string isConsistent) => new(
        "GetItem", key => $$"""{"TableName":"items","ConsistentRead":{{isConsistent}},"Key":{ {{KeyOf(key, 0)}} } }""", keys,
        "\"Item\"");

    private static string Batch(int collection, int batch)
    {
        var puts = Enumerable.Range(batch * BatchItems, BatchItems)
            .Select(number => $$"""{"PutRequest":{"Item":{ {{KeyOf(collection, number)}},"v":{{Value(100)}} } } }""");
        return $$"""{"RequestItems":{"collections":[{{string.Join(',', puts)}}]} }""";
    }

    private static string Page(int collection, int first) => $$"""
        {"TableName":"collections","Limit":{{PageItems}},"KeyConditionExpression":"p = :p AND s >= :s",
        "ExpressionAttributeValues":{":p":{"S":"key:{{collection:D8}}"},":s":{"N":"{{first}}"} } }
        """;

    private static string KeyOf(int partitionKey, int sortKey) => $$"""
        "p":{"S":"key:{{partitionKey:D8}}"},"s":{"N":"{{sortKey}}"}
        """;

    private static string Value(int length) => $$"""{"S":"{{Text.AsSpan(Random.Shared.Next(Text.Length - length), length)}}"}""";
}

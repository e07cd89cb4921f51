using System.Diagnostics;
using Amazon.DynamoDBv2;
using KvStore.Client;
using StackExchange.Redis;

namespace KvStore.Benchmarks.Requests;

/// <summary>Measures the typed .NET client beside StackExchange.Redis and the AWS SDK, on the same three nodes.</summary>
internal sealed class TypedClientPart(RequestsPlan plan, NodeGroup cluster, KvClient client)
{
    private const int Callers = 200, ListedKeys = 20, MostKeys = 1_000_000;

    private static readonly string Value = Random.Shared.GetHexString(CommandTemplate.ValueBytes);

    private readonly Subject _nodes = Subject.Of(Testbed.ThisBuild, plan, cluster);

    public static void Print(Testbed testbed)
    {
        using var cluster = testbed.StartCluster(testbed.Plan.App, 3, servesDynamoDb: true);
        Testbed.WaitUntilServing(cluster);
        using var client = DotnetLoad.Connect(cluster);
        var part = new TypedClientPart(testbed.Plan, cluster, client);
        part.Keys();
        part.Tables();
        part.Listings();
    }

    private static LoadResult RunFor(int seconds, int callers, Func<Task> operation)
    {
        var clock = Stopwatch.StartNew();
        long done = 0;
        Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Call())).GetAwaiter().GetResult();
        return new LoadResult(done, clock.Elapsed.TotalSeconds, P99: double.NaN);

        async Task Call()
        {
            for (; clock.Elapsed.TotalSeconds < seconds; Interlocked.Increment(ref done)) await operation();
        }
    }

    /// <summary>Returns a key of <see cref="CommandTemplate.Set"/>.</summary>
    private static string KeyOf(int number) => $"key:{number:D8}";

    private string AnyKey() => KeyOf(Random.Shared.Next(plan.Keys));

    private void Keys()
    {
        _nodes.WriteEachKey(CommandTemplate.Set);
        using var connection = ConnectionMultiplexer.Connect($"{_nodes.EndpointOf(client: 0)}");
        var redis = connection.GetDatabase();
        var typed = client.Bucket<string>();
        Report.ComparisonHead($"Keys, {Callers} callers", "`Bucket<T>`", "StackExchange.Redis");
        Compare("get", Callers, () => typed.GetAsync(AnyKey()), () => redis.StringGetAsync(AnyKey()));
        Compare("set", Callers, () => typed.SetAsync(AnyKey(), Value), () => redis.StringSetAsync(AnyKey(), Value));
    }

    private void Tables()
    {
        var table = client.Table<Document>("documents");
        table.EnsureAsync(new TableSchema(nameof(Document.Id))).GetAwaiter().GetResult();
        // The first writes also elect the partitions' leaders and compile the code. All callers at once could time out.
        var filling = new ParallelOptions { MaxDegreeOfParallelism = 16 };
        Parallel.ForAsync(0, plan.Keys, filling, (key, cancelled) => new(table.PutAsync(new(KeyOf(key), Value), cancelled)))
            .GetAwaiter().GetResult();
        var address = new AmazonDynamoDBConfig { ServiceURL = $"http://127.0.0.1:{cluster.Nodes[0].Ports.DynamoDb}" };
        using var sdk = new AmazonDynamoDBClient("any", "any", address);
        Report.ComparisonHead($"Items, {Callers} callers", "`Table<T>`", "the AWS SDK");
        Compare(
            "get", Callers, () => table.GetAsync(AnyKey()),
            () => sdk.GetItemAsync(table.Name, new() { ["Id"] = new(AnyKey()) }, consistentRead: true));
        Compare(
            "put", Callers, () => table.PutAsync(new Document(AnyKey(), Value)),
            () => sdk.PutItemAsync(table.Name, new() { ["Id"] = new(AnyKey()), ["Text"] = new(Value) }));
    }

    private void Listings()
    {
        int[] sizes = [Math.Min(100 * plan.Keys, MostKeys), Math.Min(plan.Keys, MostKeys / 100)];
        var buckets = Array.ConvertAll(sizes, BucketWithOneTag);
        var page = new ListOptions { Prefix = "{tenant}", Limit = ListedKeys };
        Report.ComparisonHead($"Listing the {ListedKeys} keys of one tag", $"among {sizes[0]:N0}", $"among {sizes[1]:N0}");
        Compare("4 callers", 4, () => buckets[0].ListAsync(page), () => buckets[1].ListAsync(page));
    }

    private Bucket<string> BucketWithOneTag(int keys)
    {
        var bucket = client.Bucket<string>($"keys-{keys}");
        client.EnsureBucketAsync(bucket.Name).GetAwaiter().GetResult();
        _nodes.WriteEachKey(Workload.Pipelined.Only(CommandTemplate.Set) with { Bucket = bucket.Name, Keys = keys });
        for (var key = 0; key < ListedKeys; key++) bucket.SetAsync($"{{tenant}}{key}", Value).GetAwaiter().GetResult();
        return bucket;
    }

    private void Compare(string title, int callers, params Func<Task>[] operations)
    {
        foreach (var operation in operations) _nodes.WarmUp(title, seconds => RunFor(seconds, callers, operation));
        var pair = Rounds.Alternate(plan.Rounds, Array.ConvertAll(operations, MeasurementOf));
        Report.Compare(title, Figure.Rate, pair);
        Report.Compare("", Figure.Cpu, pair);
        Report.Compare("", Figure.LoadCpu, pair);

        Func<Sample> MeasurementOf(Func<Task> operation) => () => _nodes.Measure(() => RunFor(plan.Seconds, callers, operation));
    }

    private sealed record Document(string Id, string Text);
}

using System.Diagnostics;
using System.Globalization;
using KvStore.Client;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>Clients send and request far more than a node's memory at once.</summary>
[Trait("Part", "operations")]
public sealed class MemoryBudgetSpec(ITestOutputHelper output)
{
    private const int Nodes = 3, Clients = 64, Pipelines = 50, Depth = 8, BudgetMiB = 512;
    private static readonly string Value = new('x', 1_000_000), ValueReply = $"${Value.Length}\r\n{Value}\r\n";
    private static readonly string Largest = new('x', 4_000_000);

    private readonly Stopwatch _step = Stopwatch.StartNew();

    [Fact]
    public async Task Large_values_on_many_connections_keep_the_nodes_within_their_budget()
    {
        await using var cluster = await Start();
        var written = await OnEachClient(cluster, key => ["SET", key, Value]);
        var read = await OnEachClient(cluster, key => ["GET", key]);

        // An overloaded machine may exceed a timeout, but it must not lose a write that it has acknowledged.
        string[] allowed = ["+OK", "value", "$-1"];
        Assert.All(written.Concat(read), reply => Assert.True(allowed.Contains(reply) || TransientErrors.Includes(reply), reply));
        Assert.DoesNotContain(("+OK", "$-1"), written.Zip(read));
        Assert.Contains(("+OK", "value"), written.Zip(read));
        AssertWithinBudget(cluster, "pipelines");
    }

    /// <summary>
    /// The long form sends the largest size of each request. KV_TEST_STEPS=writes:1,writes:2 runs only those steps. A step on a
    /// client's own key needs the SETRANGE before it.
    /// </summary>
    [Theory]
    [InlineData("reads")]
    [InlineData("writes")]
    [InlineData("others")]
    public async Task The_worst_requests_of_64_clients_at_every_port_keep_the_nodes_within_their_budget(string kind)
    {
        var selected = Environment.GetEnvironmentVariable("KV_TEST_STEPS")?.Split(',');
        if (selected?.Any(step => step.StartsWith(kind, StringComparison.Ordinal)) == false) return;
        await using var cluster = await Start();
        var unserved = new List<string>();
        (await cluster.Kv("bucket", "create", "strong", "--policy", "strong")).EnsureSuccess("kv bucket create");
        foreach (var request in Data()) await Store(cluster, request);
        AssertWithinBudget(cluster, "storing the data");
        var steps = kind switch { "reads" => RedisReads(), "writes" => RedisWrites(), _ => Others() };
        foreach (var (index, (request, served)) in steps.Index())
        {
            var name = $"{kind}:{index + 1}";
            if (selected?.Any(step => step == name || step == kind) == false) continue;
            var replies = await request.Send(cluster, Clients);
            var summary = $"{name}, {request.Name}: {string.Join(", ", replies.CountBy(reply => reply))}";
            AssertWithinBudget(cluster, summary);
            // Redis clients wait for their turns. The others may be refused.
            if (replies.Count(reply => reply.StartsWith(served, StringComparison.Ordinal)) < (kind == "others" ? 1 : Clients))
                unserved.Add(summary);
        }
        if (kind == "others")
        {
            Assert.Contains(true, await Task.WhenAll(Enumerable.Range(0, Clients).Select(number => UseClient(cluster, number))));
            AssertWithinBudget(cluster, ".NET clients");
        }
        Assert.Empty(unserved);
    }

    private static Task<RealCluster> Start() => RealCluster.UpWithSetting(
        Nodes, TestPorts.OffsetOf(nameof(MemoryBudgetSpec)), $"KV_STORE__LIMITS__MEMORY_BYTES={BudgetMiB} MiB");

    private static IEnumerable<RequestBurst> Data()
    {
        yield return RequestBurst.Redis(["SET", "large", Largest]);
        yield return RequestBurst.Http("PUT /v1/buckets/strong/keys/large", Largest);
        foreach (var field in Numbers(TestLength.Of(6, 16))) yield return RequestBurst.Redis(["HSET", "hash", field, Value]);
        yield return RequestBurst.Redis(["HSET", "small", "f", "v"]);
        yield return RequestBurst.DynamoDb(
            "CreateTable",
            "{'TableName':'docs','BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'id','KeyType':'HASH'}],"
            + "'AttributeDefinitions':[{'AttributeName':'id','AttributeType':'S'}]}");
        foreach (var id in Numbers(25)) yield return RequestBurst.DynamoDb("PutItem", $"{{'TableName':'docs',{ItemOf(id)}}}");
    }

    /// <summary>Each request, with the beginning of its reply.</summary>
    private static IEnumerable<(RequestBurst Request, string Served)> RedisReads()
    {
        var state = $"local t = {{}} for i = 1, {TestLength.Of(8, 100)} do t[i] = ('x'):rep(1e3):rep(1e3) end return #t";
        var ofState = TestLength.IsLong ? "-ERR the script" : ":8";
        yield return (RequestBurst.Redis(["MGET", .. Enumerable.Repeat("large", TestLength.Of(2, 16))]), "*");
        yield return (RequestBurst.Redis(["HRANDFIELD", "small", $"-{TestLength.Of(20_000, 900_000)}"]), "*");
        yield return (RequestBurst.Redis(["HGETALL", "hash"]), "*");
        yield return (RequestBurst.Redis(["KV.USE", "strong"], ["GET", "large"]), "$4");
        yield return (RequestBurst.Redis(["EVAL", "return redis.call('GET', KEYS[1])", "1", "large"]), "$4");
        yield return (RequestBurst.Redis(["EVAL", state, "1", RequestBurst.Own]), ofState);
        yield return (RequestBurst.Redis(["EVAL", state, "0"]), ofState);
    }

    private static IEnumerable<(RequestBurst Request, string Served)> RedisWrites()
    {
        const string own = RequestBurst.Own;
        var size = $"{TestLength.Of(Value.Length, Largest.Length)}";
        yield return (RequestBurst.Redis(["SETRANGE", own, size, "x"]), ":");
        yield return (RequestBurst.Redis(["APPEND", own, "x"]), ":");
        yield return (RequestBurst.Redis(["MULTI"], ["GET", own], ["INCR", $"n{own}"], ["EXEC"]), "*2");
        yield return (RequestBurst.Redis(["GETDEL", own]), $"${size[0]}");
        yield return (RequestBurst.Redis(["MSET", .. Numbers(TestLength.Of(100_001, 1_000_001))]), "-ERR");
        if (!TestLength.IsLong) yield break;
        yield return (RequestBurst.Redis(["KV.USE", "strong"], ["SETRANGE", own, size, "x"]), ":");
        yield return (RequestBurst.Redis(["KV.USE", "strong"], ["GETDEL", own]), "$4");
        yield return (RequestBurst.Redis(["SADD", "set", .. Numbers(1_000_000)]), "-ERR");
        yield return (RequestBurst.Redis(["MSET", .. Numbers(3).SelectMany(key => new[] { key, Largest })]), "+OK");
        yield return (RequestBurst.Redis(["MSET", .. Numbers(16).SelectMany(key => new[] { key, Largest })]), "-ERR");
        yield return (RequestBurst.Redis(["MULTI"], ["SETRANGE", own, size, "x"], ["INCR", $"n{own}"], ["EXEC"]), "*2");
        yield return (RequestBurst.Redis(["RENAME", own, $"renamed{own}"]), "+OK");
    }

    private static IEnumerable<(RequestBurst Request, string Served)> Others()
    {
        const string ok = "HTTP/1.1 20", invalid = "HTTP/1.1 400";
        yield return (RequestBurst.Http("GET /v1/keys/large"), ok);
        yield return (RequestBurst.Http("GET /v1/buckets/strong/keys/large"), ok);
        yield return (RequestBurst.Http("PUT /v1/keys/other", TestLength.IsLong ? Largest : Value), ok);
        yield return (RequestBurst.Http("GET /v1/hashes/hash"), ok);
        var keys = Numbers(25).Select(id => $"{{'id':{{'S':'{id}'}}}}").ToList();
        yield return (Batch("BatchGetItem", "{'RequestItems':{'docs':{'Keys':[@]}}}", keys), ok);
        var gets = keys.Take(10).Select(key => $"{{'Get':{{'TableName':'docs','Key':{key}}}}}");
        yield return (Batch("TransactGetItems", "{'TransactItems':[@]}", gets), ok);
        yield return (RequestBurst.DynamoDb("Scan", "{'TableName':'docs'}"), ok);
        var puts = Numbers(TestLength.Of(5, 25)).Select(id => $"{{'PutRequest':{{{ItemOf(id)}}}}}");
        yield return (Batch("BatchWriteItem", "{'RequestItems':{'docs':[@]}}", puts), ok);
        yield return (Batch("BatchWriteItem", "{'RequestItems':{'docs':[@]}}", Enumerable.Repeat("{}", 800_000)), invalid);
        // About the most tokens that these nodes parse.
        yield return (Batch("BatchWriteItem", "{'RequestItems':{'docs':[@]}}", Enumerable.Repeat("{}", 650_000)), invalid);
        if (!TestLength.IsLong) yield break;
        yield return (Batch("GetItem", "{'Key':[@]}", Enumerable.Repeat("0", 8_000_000)), invalid);
    }

    private static IEnumerable<string> Numbers(int count) => Enumerable.Range(0, count).Select(number => $"{number}");

    private static string ItemOf(string id) => $"'Item':{{'id':{{'S':'{id}'}},'text':{{'S':'{Value[..400_000]}'}}}}";

    private static RequestBurst Batch(string operation, string body, IEnumerable<string> parts) =>
        RequestBurst.DynamoDb(operation, body.Replace("@", string.Join(',', parts), StringComparison.Ordinal));

    private static async Task Store(RealCluster cluster, RequestBurst request) =>
        Assert.Matches(@"^(\+OK|:|HTTP/1.1 20)", (await request.Send(cluster, clients: 1))[0]);

    private static async Task<bool> UseClient(RealCluster cluster, int number)
    {
        await using var client =
            await KvClient.ConnectAsync([cluster.Contact(1)], new KvClientOptions { ConnectTimeout = Waiting.HangGuard });
        await client.GetAsync("large");
        return (await client.OverwriteAsync($"client-{number}", TestLength.IsLong ? Largest : Value)).IsDone;
    }

    private void AssertWithinBudget(RealCluster cluster, string after)
    {
        var peaks = Enumerable.Range(1, Nodes).Select(node => PeakMiB(cluster.Pid(node))).ToList();
        output.WriteLine($"{_step.Elapsed.TotalSeconds:F1} s, peaks of {string.Join(", ", peaks)} MiB: {after}");
        _step.Restart();
        // This resets the peak, so that each step has its own (proc_pid_clear_refs(5)).
        for (var node = 1; node <= Nodes; node++) File.WriteAllText($"/proc/{cluster.Pid(node)}/clear_refs", "5");
        for (var node = 1; node <= Nodes; node++) Assert.DoesNotMatch("OutOfMemory|Out of memory", cluster.Log(node));
        Assert.InRange(peaks.Max(), 1, BudgetMiB);
    }

    /// <summary>
    /// Sends a pipeline on each connection, and returns the first word of each reply, or "value". Each client has a thread,
    /// because the node disconnects one that stalls while it waits for the thread pool.
    /// </summary>
    private static async Task<List<string>> OnEachClient(RealCluster cluster, Func<string, string[]> commandOf)
    {
        var replies = await Task.WhenAll(Enumerable.Range(0, Pipelines).Select(number => Task.Factory.StartNew(
            () => Pipeline(number), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)))
            .WaitAsync(TimeSpan.FromMinutes(10));
        return [.. replies.SelectMany(own => own)];

        List<string> Pipeline(int number)
        {
            using var client = new RawRedis(cluster.RespPort(1));
            for (var i = 0; i < Depth; i++) client.Send(commandOf($"key-{number}-{i}"));
            return [.. Enumerable.Range(0, Depth).Select(_ => client.Receive())
                .Select(reply => reply == ValueReply ? "value" : reply[..reply.AsSpan().IndexOfAny(' ', '\r')])];
        }
    }

    private static long PeakMiB(int process) => long.Parse(
        File.ReadLines($"/proc/{process}/status").First(line => line.StartsWith("VmHWM", StringComparison.Ordinal))
            .Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1],
        CultureInfo.InvariantCulture) / 1024;
}

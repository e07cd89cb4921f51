using System.Text.Json.Nodes;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Reads a stream through an endpoint.</summary>
internal sealed record TestStream(Endpoint Port, string Arn, string[] Shards)
{
    public static async Task<TestStream> Create(Endpoint port, string table, string view) =>
        await Of(port, await port.CreateTable(table, $",{Enabled(view)}"));

    /// <summary>Returns the latest stream in the reply of CreateTable or UpdateTable.</summary>
    public static async Task<TestStream> Of(Endpoint port, JsonNode reply)
    {
        var stream = new TestStream(port, (string)reply["TableDescription"]!["LatestStreamArn"]!, []);
        var shards = (await stream.Describe())[nameof(Shards)]!.AsArray();
        return stream with { Shards = [.. shards.Select(one => $"{one!["ShardId"]}")] };
    }

    public static string Enabled(string view) => $"'StreamSpecification':{{'StreamEnabled':true,'StreamViewType':'{view}'}}";

    public async Task<JsonNode> Describe(string more = "") =>
        (await Port.Do("DescribeStream", $"{{'StreamArn':'{Arn}'{more}}}"))["StreamDescription"]!;

    public string IteratorRequest(string shard, string type, string? sequence = null) =>
        $"{{'StreamArn':'{Arn}','ShardId':'{shard}','ShardIteratorType':'{type}'"
        + (sequence is null ? "}" : $",'SequenceNumber':'{sequence}'}}");

    public async Task<string> Iterator(string shard, string type, string? sequence = null) =>
        (string)(await Port.Do("GetShardIterator", IteratorRequest(shard, type, sequence)))["ShardIterator"]!;

    public async Task<(JsonNode[] Records, string? Next)> Read(string iterator, int limit = 1000)
    {
        var reply = await Port.Do("GetRecords", $"{{'ShardIterator':'{iterator}','Limit':{limit}}}");
        return ([.. reply["Records"]!.AsArray().OfType<JsonNode>()], (string?)reply["NextShardIterator"]);
    }

    /// <summary>Returns the records of all shards, with their shards.</summary>
    public async Task<List<(string Shard, JsonNode Record)>> ReadAll()
    {
        var all = new List<(string, JsonNode)>();
        foreach (var shard in Shards)
            all.AddRange((await Read(await Iterator(shard, "TRIM_HORIZON"))).Records.Select(record => (shard, record)));
        return all;
    }
}

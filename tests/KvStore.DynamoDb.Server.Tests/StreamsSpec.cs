using System.Text.Json.Nodes;
using KvStore.DynamoDb.Server.Streams;
using KvStore.DynamoDb.Tables.Administration;

namespace KvStore.DynamoDb.Server.Tests;

[Collection(nameof(PortNode))]
public sealed class StreamsSpec(PortNode node)
{
    private const string Disabled = "'StreamSpecification':{'StreamEnabled':false}";

    private Endpoint Port => node.Port;

    [Theory]
    [InlineData("KEYS_ONLY", "INSERT  , MODIFY  , REMOVE  ")]
    [InlineData("NEW_IMAGE", "INSERT  1, MODIFY  2, REMOVE  ")]
    [InlineData("OLD_IMAGE", "INSERT  , MODIFY 1 , REMOVE 2 ")]
    [InlineData("NEW_AND_OLD_IMAGES", "INSERT  1, MODIFY 1 2, REMOVE 2 ")]
    public async Task Each_change_has_one_record_with_the_images_of_the_view(string view, string expected)
    {
        var table = $"view-{view}";
        var stream = await TestStream.Create(Port, $"view-{view}", view);
        foreach (var value in (int[])[1, 1, 2]) await Put(table, value);
        await Port.Do("PutItem", $"{{'TableName':'{table}','Item':{{'v':{{'N':'2'}},'id':{{'S':'a'}}}}}}");
        for (var i = 0; i < 2; i++) await Port.Do("DeleteItem", $"{{'TableName':'{table}','Key':{{'id':{{'S':'a'}}}}}}");
        var records = (await stream.ReadAll()).ConvertAll(one => one.Record);
        Assert.Equal(expected, string.Join(", ", records.Select(record =>
            $"{record["eventName"]} {record["dynamodb"]!["OldImage"]?["v"]!["N"]} "
            + $"{record["dynamodb"]!["NewImage"]?["v"]!["N"]}")));
        Assert.All(records, record => Assert.Equal(
            ("aws:dynamodb", view, """{"id":{"S":"a"}}"""),
            ($"{record["eventSource"]}", $"{record["dynamodb"]!["StreamViewType"]}",
                record["dynamodb"]!["Keys"]!.ToJsonString())));
        Assert.Distinct(records.Select(record => $"{record["eventID"]}"));
        Assert.Equal(records.Select(SequenceOf).Order(StringComparer.Ordinal).Distinct(), records.Select(SequenceOf));
    }

    [Fact]
    public async Task An_iterator_starts_at_or_after_a_record_or_at_the_end_and_continues()
    {
        var stream = await TestStream.Create(Port, "iterated", "NEW_IMAGE");
        for (var value = 1; value <= 3; value++) await Put("iterated", value);
        var (shard, second) = (await stream.ReadAll())[1];
        var latest = await stream.Iterator(shard, "LATEST");
        await Put("iterated", 4);
        Assert.Equal("2 3 4", await Values(await stream.Iterator(shard, "AT_SEQUENCE_NUMBER", SequenceOf(second))));
        Assert.Equal("3 4", await Values(await stream.Iterator(shard, "AFTER_SEQUENCE_NUMBER", SequenceOf(second))));
        Assert.Equal("4", await Values(latest));
        Assert.Equal("4", await Values((await stream.Read(await stream.Iterator(shard, "TRIM_HORIZON"), limit: 3)).Next!));

        async Task<string> Values(string iterator) =>
            string.Join(' ', (await stream.Read(iterator)).Records.Select(record => record["dynamodb"]!["NewImage"]!["v"]!["N"]));
    }

    [Fact]
    public async Task A_disabled_stream_stays_readable_to_its_end_and_a_new_one_begins_empty()
    {
        var first = await TestStream.Create(Port, "ended", "KEYS_ONLY");
        await Put("ended", 1);
        Assert.StartsWith("ValidationException: Table already has", await Update(TestStream.Enabled("KEYS_ONLY")));
        var table = (await Port.Do("UpdateTable", $"{{'TableName':'ended',{Disabled}}}"))["TableDescription"]!;
        Assert.Equal((first.Arn, null), ((string?)table["LatestStreamArn"], table["StreamSpecification"]));
        Assert.StartsWith("ValidationException: Table has no stream", await Update(Disabled));
        await Put("ended", 2);

        var reply = await Port.Do("UpdateTable", $"{{'TableName':'ended',{TestStream.Enabled("NEW_IMAGE")}}}");
        var second = await TestStream.Of(Port, reply);
        Assert.Equal(("UPDATING", "ENABLED"), ($"{reply["TableDescription"]!["TableStatus"]}", await StatusOf(second)));
        Assert.Empty(await second.ReadAll());
        await Put("ended", 3);
        await Port.Do("DeleteTable", "{'TableName':'ended'}");

        var listed = (await Port.Do("ListStreams", "{'TableName':'ended'}"))["Streams"]!.AsArray();
        Assert.Equal([first.Arn, second.Arn], listed.Select(stream => $"{stream!["StreamArn"]}"));
        foreach (var stream in (TestStream[])[first, second])
        {
            // Each call is a round trip, and the shards close within a few.
            while (true)
            {
                var status = await StatusOf(stream);
                if (status == "DISABLED") break;
                Assert.Equal("DISABLING", status);
            }
            var (shard, record) = Assert.Single(await stream.ReadAll());
            var described = (await stream.Describe())["Shards"]!.AsArray().Single(one => $"{one!["ShardId"]}" == shard)!;
            Assert.Equal(SequenceOf(record), $"{described["SequenceNumberRange"]!["EndingSequenceNumber"]}");
            foreach (var one in stream.Shards) Assert.Null((await stream.Read(await stream.Iterator(one, "TRIM_HORIZON"))).Next);
        }

        Task<string> Update(string members) => Port.Refuse("UpdateTable", $"{{'TableName':'ended',{members}}}");

        static async Task<string> StatusOf(TestStream stream) => $"{(await stream.Describe())["StreamStatus"]}";
    }

    [Fact]
    public async Task Streams_and_shards_are_listed_in_pages()
    {
        var first = await TestStream.Create(Port, "zz-paged-1", "KEYS_ONLY");
        var second = await TestStream.Create(Port, "zz-paged-2", "KEYS_ONLY");
        var third = await TestStream.Create(Port, "zz-paged-3", "KEYS_ONLY");
        var page = await Port.Do("ListStreams", $"{{'Limit':1,'ExclusiveStartStreamArn':'{first.Arn}'}}");
        Assert.Equal((second.Arn, second.Arn), ($"{page["Streams"]![0]!["StreamArn"]}", $"{page["LastEvaluatedStreamArn"]}"));
        page = await Port.Do("ListStreams", $"{{'Limit':1,'ExclusiveStartStreamArn':'{second.Arn}'}}");
        Assert.Equal((third.Arn, null), ($"{page["Streams"]![0]!["StreamArn"]}", page["LastEvaluatedStreamArn"]));

        var shards = await first.Describe($",'Limit':2,'ExclusiveStartShardId':'{first.Shards[0]}'");
        Assert.Equal(first.Shards[1..3], shards["Shards"]!.AsArray().Select(shard => $"{shard!["ShardId"]}"));
        Assert.Equal(first.Shards[2], $"{shards["LastEvaluatedShardId"]}");
        Assert.Empty((await first.Describe(",'ShardFilter':{'Type':'CHILD_SHARDS'}"))["Shards"]!.AsArray());
    }

    [Fact]
    public async Task A_wrong_stream_shard_sequence_number_or_iterator_is_refused()
    {
        var stream = await TestStream.Create(Port, "misread", "KEYS_ONLY");
        await Put("misread", 1);
        var (shard, record) = Assert.Single(await stream.ReadAll());
        var other = stream.Shards.First(one => one != shard);
        var iterator = await stream.Iterator(shard, "TRIM_HORIZON");
        var old = ShardIterator.Parse(iterator) is var parsed ? parsed with { IssuedAt = parsed.IssuedAt - 901 } : null;
        (string Operation, string Body, string Error)[] cases =
        [
            ("DescribeStream", $"{{'StreamArn':'{stream.Arn.Replace("misread", "another")}'}}", "ResourceNotFound"),
            ("DescribeStream", $"{{'StreamArn':'{stream.Arn}x'}}", "Validation"),
            ("ListStreams", "{'TableName':'never-created'}", "ResourceNotFound"),
            ("GetShardIterator", stream.IteratorRequest(shard + "0", "LATEST"), "ResourceNotFound"),
            ("GetShardIterator", stream.IteratorRequest(shard, "AT_SEQUENCE_NUMBER"), "Validation"),
            ("GetShardIterator", stream.IteratorRequest(shard, "LATEST", SequenceOf(record)), "Validation"),
            ("GetShardIterator", stream.IteratorRequest(other, "AT_SEQUENCE_NUMBER", SequenceOf(record)), "Validation"),
            ("GetShardIterator", stream.IteratorRequest(shard, "AT_SEQUENCE_NUMBER", new string('9', 40)), "Validation"),
            ("GetRecords", $"{{'ShardIterator':'{iterator}x'}}", "Validation"),
            ("GetRecords", $"{{'ShardIterator':'{iterator}','Limit':1001}}", "Validation"),
            // Rights follow the table's name in an iterator, so another name must not reach these records.
            ("GetRecords", $"{{'ShardIterator':'{iterator.Replace("misread", "another")}'}}", "ResourceNotFound"),
            ("GetRecords", $"{{'ShardIterator':'{old}'}}", "ExpiredIterator"),
            ("UpdateTable", "{'TableName':'misread','StreamSpecification':{'StreamEnabled':true}}", "Validation"),
        ];
        foreach (var (operation, body, error) in cases)
            Assert.StartsWith($"{error}Exception", await Port.Refuse(operation, body));
    }

    private static string SequenceOf(JsonNode record) => $"{record["dynamodb"]!["SequenceNumber"]}";

    private Task<JsonNode> Put(string table, int value) =>
        Port.Do("PutItem", $"{{'TableName':'{table}','Item':{{'id':{{'S':'a'}},'v':{{'N':'{value}'}}}}}}");
}

using static KvStore.DynamoDb.Server.Tests.TestTables;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Members of replies that AWS's API model has, and dynalite lacks.</summary>
[Collection(nameof(PortNode))]
public sealed class ReplyMembersSpec(PortNode node)
{
    private const string Key = "{'id':{'S':'a'},'s':{'S':'1'}}", Sibling = "{'id':{'S':'a'},'s':{'S':'2'}}";
    private const string Size = "'ReturnItemCollectionMetrics':'SIZE'", Total = "'ReturnConsumedCapacity':'TOTAL'";
    private const string Metrics = "{'ItemCollectionKey':{'id':{'S':'a'}},'SizeEstimateRangeGB':[0.0,1.0]}";

    [Fact]
    public async Task Writes_to_a_table_with_a_local_index_return_each_collection_once()
    {
        await node.Port.Do("CreateTable", WithIndex("collected", "Local", "#id l"));
        await node.Port.Do("CreateTable", WithIndex("uncollected", "Global", "#l"));
        foreach (var operation in (string[])["PutItem", "UpdateItem", "DeleteItem"])
        {
            var item = $"'{(operation == "PutItem" ? "Item" : "Key")}':{Key}";
            Assert.Equal($"'ItemCollectionMetrics':{Metrics}", await Do(operation, $"'TableName':'collected',{item},{Size}"));
            Assert.Empty(await Do(operation, $"'TableName':'collected',{item}"));
            Assert.Empty(await Do(operation, $"'TableName':'uncollected',{item},{Size}"));
        }
        const string writes = "[{'PutRequest':{'Item':" + Key + "}},{'DeleteRequest':{'Key':" + Sibling + "}}]";
        Assert.Equal(
            $"'UnprocessedItems':{{}},'ItemCollectionMetrics':{{'collected':[{Metrics}]}}",
            await Do("BatchWriteItem", $"'RequestItems':{{'collected':{writes},'uncollected':{writes}}},{Size}"));
        Assert.Equal(
            $"'ItemCollectionMetrics':{{'{Arn}collected':[{Metrics}]}}",
            await Do("TransactWriteItems", $"{Size},'TransactItems':[{{'Put':{{'TableName':'{Arn}collected','Item':{Key}}}}},"
                + $"{{'ConditionCheck':{{'TableName':'collected','Key':{Sibling},'ConditionExpression':'a <> b'}}}}]"));
    }

    [Fact]
    public async Task Replies_omit_empty_attributes_and_repeat_an_ARN_with_the_capacity()
    {
        const string name = $"'TableName':'{Arn}members'", item = $"{name},'Key':{Key}";
        await node.Port.Do("CreateTable", WithIndex("members", "Global", "#l"));
        Assert.Equal(
            $"'Count':0,'ScannedCount':0,'Items':[],'ConsumedCapacity':{{{name},'CapacityUnits':0.5}}",
            await Do("Scan", $"{name},{Total}"));
        Assert.Equal(
            $"'Responses':[{{}}],'ConsumedCapacity':[{{{name},'CapacityUnits':2,'ReadCapacityUnits':2}}]",
            await Do("TransactGetItems", $"'TransactItems':[{{'Get':{{{item}}}}}],{Total}"));
        Assert.Equal($"'ConsumedCapacity':{{{name},'CapacityUnits':1}}", await Do("UpdateItem", $"{item},{Total}"));
        Assert.Empty(await Do("UpdateItem", $"{item},'UpdateExpression':'SET a = id','ReturnValues':'UPDATED_OLD'"));
        Assert.Empty(await Do("UpdateItem", $"{item},'UpdateExpression':'REMOVE a','ReturnValues':'UPDATED_NEW'"));
    }

    [Fact]
    public async Task A_description_has_every_attribute_of_an_index_key()
    {
        const string key = "#a #b #c #d e f g h", added = "#s #id";
        await node.Port.Do("CreateTable", WithIndex("eight", "Global", key));
        var described = await Do("UpdateTable",
            $"'TableName':'eight','GlobalSecondaryIndexUpdates':[{{'Create':{Index("ix2", added)}}}],'AttributeDefinitions':"
            + "[{'AttributeName':'s','AttributeType':'S'},{'AttributeName':'id','AttributeType':'S'}]");
        Assert.Contains(Schema(key), described, StringComparison.Ordinal);
        Assert.Contains(Schema(added), described, StringComparison.Ordinal);
    }

    private async Task<string> Do(string operation, string members) =>
        (await node.Port.Do(operation, $"{{{members}}}")).ToJsonString().Replace('"', '\'')[1..^1];
}

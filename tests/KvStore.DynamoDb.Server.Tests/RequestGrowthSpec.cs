using System.Text;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.PartiQL;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Parsers;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Grows each part of each kind of request, up to and past its limit.</summary>
[Trait("Run", "Release")]
public sealed class RequestGrowthSpec
{
    private const string Key = "'Key':{'id':{'S':'a'}}", Value = "'ExpressionAttributeValues':{':v':{'S':'`v`'}}";

    private static readonly Dictionary<string, Func<JsonElement, object>> ParserOf = new()
    {
        ["Put"] = PutItemRequest.Parse, ["Get"] = GetItemRequest.Parse, ["Update"] = UpdateItemRequest.Parse,
        ["Delete"] = DeleteItemRequest.Parse, ["Query"] = QueryRequest.Parse, ["Scan"] = ScanRequest.Parse,
        ["BatchGet"] = BatchGetRequest.Parse, ["BatchWrite"] = BatchWriteRequest.Parse,
        ["TransactGet"] = TransactGetRequest.Parse, ["TransactWrite"] = TransactWriteRequest.Parse,
        ["Statement"] = ExecuteStatementRequest.Parse, ["Statements"] = BatchStatementsRequest.Parse,
        ["Transaction"] = ExecuteTransactionRequest.Parse, ["Create"] = CreateTableRequest.Parse,
        ["UpdateTable"] = json => new UpdateTableRequest(json), ["Tags"] = TagRequests.Read,
    };

    [Theory]
    [InlineData("Put", "'Item':{`'a~':{'N':'~'},`'`n`':{'S':'`\\u00e9`'},'b':{'B':'`AAAA`'}}`,'x~':1`")]
    [InlineData("Put", "'Item':{'n':{'N':'`0`1`0`.`0`e-`0`1'}`,'same':{'NULL':true}`}")]
    [InlineData("Put", "'Item':{'s':{'SS':[`'~',`'`a`']},'n':{'NS':[`'~',`'0']},'b':{'BS':[`'AAAA',`'AAAB']}}")]
    [InlineData("Put", "'Item':{'l':`{'L':[`{'L':[`{'M':{}},`{'S':''}]}`]}`}")]
    [InlineData("Put", "'Item':{'m':{'M':{`'~':{'L':[]},`'z':{`'S':'a',`'S':'b'}}}}")]
    [InlineData("Get", Key + ",'ProjectionExpression':'`a~,`b`.c``[1]`'")]
    [InlineData("Get", Key + ",'ProjectionExpression':'`#n.a~,`b','ExpressionAttributeNames':{'#n':'`n`'}")]
    [InlineData("Get", Key + ",'ProjectionExpression':'#1','ExpressionAttributeNames':{`'#~':'a',`'#1':'b'}")]
    [InlineData("Get", "'Key':{`'k~':{'S':'a'},`'id':{'S':'`a`'}},'AttributesToGet':[`'a~',`'`b`']")]
    [InlineData("Update", Key + ",'UpdateExpression':'SET `a~=:v,`b=:v REMOVE `c[~],`d'," + Value)]
    [InlineData("Update", Key + ",'UpdateExpression':'SET a=`if_not_exists(a,`:v`)`'," + Value)]
    [InlineData("Update", Key + ",'AttributeUpdates':{`'a~':{'Action':'DELETE'},`'`b`':{'Value':{'S':'`v`'}}}")]
    [InlineData("Delete", Key + ",'ConditionExpression':'`a=:v OR ``NOT `b IN (`:v,`:v)'," + Value)]
    [InlineData("Delete", Key + ",'ConditionExpression':'`(a=:v AND `b BETWEEN :v AND :v`)`'," + Value)]
    [InlineData("Delete", Key + ",'Expected':{`'a~':{'Exists':false},`'`b`':{'ComparisonOperator':'IN',"
        + "'AttributeValueList':[`{'N':'~'},`{'N':'0'}]}}")]
    [InlineData("Query", "'KeyConditionExpression':'`a~=:v AND `id=:v','IndexName':'ab`c`','Limit':1`0`," + Value)]
    [InlineData("Query", "'KeyConditions':{`'a~':{'ComparisonOperator':'EQ','AttributeValueList':[{'S':'a'}]},`'`b`':{}}")]
    [InlineData("Scan", "'FilterExpression':'a=:1','ExpressionAttributeValues':{`':~':{'N':'1'},`':1':{'S':'a'}}")]
    [InlineData("Scan", "'ScanFilter':{`'a~':{'ComparisonOperator':'NULL'},`'`b`':{'ComparisonOperator':'NULL'}}")]
    [InlineData("BatchWrite", "'RequestItems':{'tt`t`':[`{},`{'PutRequest':{}}]}")]
    [InlineData("BatchWrite", "'RequestItems':{`'tab~':[{'DeleteRequest':{" + Key + "}}],`'arn:`a`:table/ttt':"
        + "[`{'PutRequest':{'Item':{}}},`{'PutRequest':{'Item':{}}}]}")]
    [InlineData("BatchGet", "'RequestItems':{`'tab~':{'Keys':[{}]},`'tt`t`':{'Keys':[`{'id':{'N':'~'}},`{}],"
        + "'AttributesToGet':[`'a~',`'b']}}")]
    [InlineData("TransactGet", "'TransactItems':[`{'Get':{'TableName':'ttt'," + Key + "}},`{'Get':{'TableName':'`t`'}}]")]
    [InlineData("TransactWrite", "'TransactItems':[`{'Delete':{'TableName':'ttt'," + Key + "}},`"
        + "{'Put':{'TableName':'ttt','Item':{}}}],'ClientRequestToken':'`t`'`,'x~':1`")]
    [InlineData("Statement", "'Statement':'SELECT `a~,`b`.c` FROM tt`t` WHERE `a=~ OR `id IN [`~,`0]`/**/`'")]
    [InlineData("Statement", "'Statement':'SELECT * FROM ttt WHERE `(``NOT `a=1`)`','NextToken':'`AAAA`'")]
    [InlineData("Statement", "'Statement':'UPDATE ttt `SET a~=? `WHERE id=?','Parameters':[`{'N':'~'},`{'S':'`v`'}]")]
    [InlineData("Statement", "'Statement':'UPDATE ttt SET a=`[`<<`~,`0>>`]` WHERE id=`1`'")]
    [InlineData("Statements", "'Statements':[`{'Statement':'SELECT * FROM ttt WHERE id=~'},`{'Statement':'`x`'}]")]
    [InlineData("Transaction", "'TransactStatements':[`{'Statement':'DELETE FROM ttt WHERE id=~'},`{'Statement':'`x`'}]")]
    [InlineData("Create", "'BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'id','KeyType':'HASH'}],"
        + "'AttributeDefinitions':[`{'AttributeName':'a~','AttributeType':'S'},`{'AttributeName':'id','AttributeType':'S'}],"
        + "'GlobalSecondaryIndexes':[`{'IndexName':'ix~','KeySchema':[{'AttributeName':'a~','KeyType':'HASH'}],"
        + "'Projection':{'ProjectionType':'ALL'}},`{'IndexName':'last','KeySchema':[{'AttributeName':'a1','KeyType':'HASH'}],"
        + "'Projection':{'ProjectionType':'INCLUDE','NonKeyAttributes':[`'n~',`'n']}}]")]
    [InlineData("UpdateTable",
        "'GlobalSecondaryIndexUpdates':[`{'Delete':{'IndexName':'ix~'}},`{'Delete':{'IndexName':'ab`c`'}}]")]
    [InlineData("Tags", "'Tags':[`{'Key':'k~','Value':'v'},`{'Key':'`k`','Value':'`v`'}]")]
    public void A_request_costs_in_proportion_to_its_size(string operation, string members) =>
        InputGrowth.Check(BodyOf(members), body => Refusal(operation, body), usualTimes: 100_000);

    [Fact]
    public void An_error_quotes_only_the_beginning_of_a_long_value()
    {
        var message = Refusal("Statement", Encoding.UTF8.GetBytes(BodyOf($"'Statement':'{new string('x', 700_000)}'")));
        Assert.InRange(message.Length, 1, 2 * RequestJson.MaxQuoted);
        Assert.Contains("failed to satisfy", message, StringComparison.Ordinal);
    }

    private static string BodyOf(string members) => ("{'TableName':'things'," + members + "}").Replace('\'', '"');

    private static string Refusal(string operation, byte[] body)
    {
        try
        {
            using var document = RequestJson.Parse(body);
            ParserOf[operation](document.RootElement);
            return "";
        }
        catch (TableException refusal)
        {
            return refusal.Message;
        }
    }
}

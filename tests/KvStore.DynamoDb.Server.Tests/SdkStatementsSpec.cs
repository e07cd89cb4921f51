using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;
using Amazon.Runtime;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>PartiQL through the AWS SDK for .NET.</summary>
[Collection(nameof(PortNode))]
public sealed class SdkStatementsSpec(PortNode node) : IDisposable
{
    private const string Insert = "INSERT INTO \"sdk-orders\" VALUE {'customer': ?, 'id': ?, 'status': 'open'}";

    private readonly AmazonDynamoDBClient _client = new(
        new BasicAWSCredentials("any", "any"),
        new AmazonDynamoDBConfig { ServiceURL = $"{node.Port.Address}", AuthenticationRegion = "us-east-1", MaxErrorRetry = 0 });

    [Fact]
    public async Task The_SDK_runs_statements_batches_and_transactions_and_recognizes_their_errors()
    {
        await CreateTable();
        var batch = await _client.BatchExecuteStatementAsync(new()
        {
            Statements = [.. "123".Select(id => new BatchStatementRequest { Statement = Insert, Parameters = Key("ann", id) })],
        });
        Assert.All(batch.Responses, response => Assert.Null(response.Error));
        await Assert.ThrowsAsync<DuplicateItemException>(
            () => _client.ExecuteStatementAsync(new() { Statement = Insert, Parameters = Key("ann", '1') }));

        const string Pay = "UPDATE \"sdk-orders\" SET status = 'paid' WHERE customer = ? AND id = ? AND status = 'open'";
        List<ParameterizedStatement> statements =
            [new() { Statement = Pay, Parameters = Key("ann", '2') }, new() { Statement = Insert, Parameters = Key("bob", '4') }];
        await _client.ExecuteTransactionAsync(new() { TransactStatements = statements });
        var canceled = await Assert.ThrowsAsync<TransactionCanceledException>(
            () => _client.ExecuteTransactionAsync(new() { TransactStatements = statements }));
        Assert.Equal(["ConditionalCheckFailed", "DuplicateItem"], canceled.CancellationReasons.Select(reason => reason.Code));
        var failed = await Assert.ThrowsAsync<ConditionalCheckFailedException>(() => _client.ExecuteStatementAsync(new()
        {
            Statement = Pay, Parameters = Key("ann", '2'), ReturnValuesOnConditionCheckFailure = "ALL_OLD",
        }));
        Assert.Equal("paid", failed.Item["status"].S);

        Assert.Equal("4321", await Ids("\"sdk-orders\" WHERE customer IN ['ann', 'bob'] ORDER BY customer DESC, id DESC"));
        Assert.Equal("34", await Ids("\"sdk-orders\".\"by-status\" WHERE status = 'open' AND id > 1"));
    }

    public void Dispose() => _client.Dispose();

    private static List<AttributeValue> Key(string customer, char id) => [new(customer), new() { N = $"{id}" }];

    private Task<CreateTableResponse> CreateTable() => _client.CreateTableAsync(new CreateTableRequest
    {
        TableName = "sdk-orders", BillingMode = BillingMode.PAY_PER_REQUEST,
        AttributeDefinitions = [new("customer", "S"), new("id", "N"), new("status", "S")],
        KeySchema = [new("customer", KeyType.HASH), new("id", KeyType.RANGE)],
        GlobalSecondaryIndexes =
        [
            new()
            {
                IndexName = "by-status", KeySchema = [new("status", KeyType.HASH), new("id", KeyType.RANGE)],
                Projection = new() { ProjectionType = ProjectionType.KEYS_ONLY },
            },
        ],
    });

    private async Task<string> Ids(string source)
    {
        var request = new ExecuteStatementRequest { Statement = $"SELECT id FROM {source}", Limit = 2 };
        var ids = "";
        do
        {
            var page = await _client.ExecuteStatementAsync(request);
            ids += string.Concat(page.Items.Select(item => item["id"].N));
            request.NextToken = page.NextToken;
        }
        while (request.NextToken is not null);
        return ids;
    }
}

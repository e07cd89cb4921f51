using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;
using Amazon.Runtime;

namespace KvStore.DynamoDbApplications;

/// <summary>Usage: documents|objects ENDPOINT ENDPOINT. Runs rounds of work until the standard input is closed.</summary>
internal static class Program
{
    public static async Task Main(string[] arguments)
    {
        using AmazonDynamoDBClient first = Connect(arguments[1]), second = Connect(arguments[2]);
        var name = $"dotnet-{arguments[0]}";
        await Expect.Done<ResourceInUseException>(first.CreateTableAsync(new CreateTableRequest
        {
            TableName = name,
            BillingMode = BillingMode.PAY_PER_REQUEST,
            AttributeDefinitions = [new("Shelf", ScalarAttributeType.S), new("Number", ScalarAttributeType.N)],
            KeySchema = [new("Shelf", KeyType.HASH), new("Number", KeyType.RANGE)],
        }));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while ((await second.DescribeTableAsync(name)).Table.TableStatus != TableStatus.ACTIVE) await pace.WaitForNextTickAsync();

        // The SDK's retries would hide an unknown outcome, after which a condition can fail because of the first attempt.
        using AmazonDynamoDBClient one = Connect(arguments[1], retries: 0), other = Connect(arguments[2], retries: 0);
        Func<string, Task> round = arguments[0] == "documents"
            ? new DocumentModel(one, other, name).Round
            : new ObjectModel(one, other).Round;
        var closed = Task.Run(Console.In.ReadToEnd);
        for (var number = 1; !closed.IsCompleted; number++)
        {
            try
            {
                await round($"shelf-{number}");
                Console.WriteLine($"round {number}");
            }
            catch (AmazonServiceException error) when (error.ErrorCode is "ThrottlingException" or "InternalServerError")
            {
                Console.WriteLine($"abandoned a round: {error.Message}");
            }
        }
        await Expect.Done<ResourceNotFoundException>(second.DeleteTableAsync(name));
    }

    private static AmazonDynamoDBClient Connect(string endpoint, int retries = 10) => new(
        new BasicAWSCredentials(Variable("AWS_ACCESS_KEY_ID"), Variable("AWS_SECRET_ACCESS_KEY")),
        new AmazonDynamoDBConfig
        {
            ServiceURL = endpoint, AuthenticationRegion = Variable("AWS_REGION"), MaxErrorRetry = retries,
        });

    private static string Variable(string name) =>
        Environment.GetEnvironmentVariable(name) ?? throw new InvalidOperationException($"{name} is not set.");
}

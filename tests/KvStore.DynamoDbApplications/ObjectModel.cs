using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.DataModel;
using Amazon.DynamoDBv2.DocumentModel;

namespace KvStore.DynamoDbApplications;

/// <summary>The SDK's object persistence model, with optimistic locking. It learns the keys from DescribeTable.</summary>
internal sealed class ObjectModel(IAmazonDynamoDB first, IAmazonDynamoDB second)
{
    public async Task Round(string shelf)
    {
        using DynamoDBContext one = Open(first), other = Open(second);
        for (var number = 1; number <= 5; number++)
            await one.SaveAsync(new Book { Shelf = shelf, Number = number, Price = 9.99m, Authors = ["Ann", "Bob"] });

        var mine = await one.LoadAsync<Book>(shelf, 1);
        var stale = await other.LoadAsync<Book>(shelf, 1);
        mine.Price = 12.5m;
        await one.SaveAsync(mine);
        await Expect.FailedCondition(other.SaveAsync(stale));
        await other.DeleteAsync(await other.LoadAsync<Book>(shelf, 3));

        var books = await other.QueryAsync<Book>(shelf, QueryOperator.LessThan, [5]).GetRemainingAsync();
        Expect.Equal(
            "1:12.5:1:2 2:9.99:0:2 4:9.99:0:2",
            string.Join(' ', books.Select(book => $"{book.Number}:{book.Price}:{book.Version}:{book.Authors.Count}")));
        var batch = one.CreateBatchGet<Book>();
        for (var number = 1; number <= 5; number++) batch.AddKey(shelf, number);
        await batch.ExecuteAsync();
        Expect.Equal(4, batch.Results.Count);
    }

    private static DynamoDBContext Open(IAmazonDynamoDB client) => new DynamoDBContextBuilder()
        .WithDynamoDBClient(() => client).ConfigureContext(config => config.ConsistentRead = true).Build();

    [DynamoDBTable("dotnet-objects")]
    internal sealed class Book
    {
        [DynamoDBHashKey]
        public string Shelf { get; set; } = "";

        [DynamoDBRangeKey]
        public int Number { get; set; }

        public decimal Price { get; set; }

        public HashSet<string> Authors { get; set; } = [];

        [DynamoDBVersion]
        public int? Version { get; set; }
    }
}

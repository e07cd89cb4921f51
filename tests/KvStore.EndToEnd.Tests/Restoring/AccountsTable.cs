using System.Text.Json;
using KvStore.Core.Calls;
using KvStore.Simulator.Restoring;

namespace KvStore.EndToEnd.Restoring;

/// <summary>The DynamoDB table of the postings, at one node. Its JSON is written with single quotes.</summary>
internal sealed class AccountsTable(string endpoint)
{
    private const string Name = $"'TableName':'{RestoredBooks.Table}'";

    private static readonly HttpClient Http = new() { Timeout = Waiting.HangGuard };

    public Task Create() => Repeat("CreateTable", $$"""
        {{Name}},'BillingMode':'PAY_PER_REQUEST',
        'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'},{'AttributeName':'sk','KeyType':'RANGE'}],
        'AttributeDefinitions':[{'AttributeName':'pk','AttributeType':'S'},{'AttributeName':'sk','AttributeType':'N'},
          {'AttributeName':'g','AttributeType':'S'}],
        'GlobalSecondaryIndexes':[
          {'IndexName':'global','Projection':{'ProjectionType':'KEYS_ONLY'},'KeySchema':[{'AttributeName':'g','KeyType':'HASH'}]}]
        """);

    /// <param name="onFailure">Receives any error but a conflict with another transaction.</param>
    public async Task<RequestResult> Transact(Posting posting, Action<string> onFailure)
    {
        var updates = posting.Updates.Select(update => $"{{'Update':{{{Name},{update}}}}}");
        var (isDone, text) = await Send("TransactWriteItems", $"'TransactItems':[{string.Join(',', updates)}]");
        if (isDone) return RequestResult.Done;
        if (!text.Contains("TransactionConflict", StringComparison.Ordinal)) onFailure(text);
        return text.Contains("InternalServerError", StringComparison.Ordinal) ? RequestResult.Unknown : RequestResult.NotDone;
    }

    /// <summary>Reads the items, and waits until the index matches them.</summary>
    public async Task ReadInto(RestoredBooks books)
    {
        var items = await Scan("'ConsistentRead':true");
        foreach (var item in items)
        {
            foreach (var field in item.EnumerateObject().Where(one => one.Name is not ("pk" or "sk" or "g" or "l")))
                books.Add(RestoredBooks.Table, TextOf(item, "pk"), field.Name, field.Value.GetProperty("N").GetString()!);
        }
        await Waiting.Until(
            async () => Entries(await Scan("'IndexName':'global'")).SequenceEqual(Entries(items)), "the index matches its table");

        static IEnumerable<string> Entries(List<JsonElement> found) =>
            found.Select(item => $"{TextOf(item, "pk")} {TextOf(item, "g")}").Order(StringComparer.Ordinal);
    }

    private static string TextOf(JsonElement item, string name) => item.GetProperty(name).GetProperty("S").GetString()!;

    private async Task<List<JsonElement>> Scan(string options, string start = "")
    {
        var page = await Repeat("Scan", $"{Name},{options}{start}");
        var rest = page.TryGetProperty("LastEvaluatedKey", out var key) ? await Scan(options, $",'ExclusiveStartKey':{key}") : [];
        return [.. page.GetProperty("Items").EnumerateArray(), .. rest];
    }

    private async Task<JsonElement> Repeat(string operation, string members)
    {
        var isDone = false;
        var text = "";
        await Waiting.Until(
            async () =>
            {
                (isDone, text) = await Send(operation, members);
                if (isDone || text.Contains("Table already exists", StringComparison.Ordinal)) return true;
                Assert.Matches("ThrottlingException|InternalServerError", text);
                return false;
            },
            $"{operation} is done");
        return JsonSerializer.Deserialize<JsonElement>(text);
    }

    private async Task<(bool IsDone, string Text)> Send(string operation, string members)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, endpoint);
        request.Content = new StringContent($"{{{members.Replace('\'', '"')}}}", null, "application/x-amz-json-1.0");
        request.Headers.Add("X-Amz-Target", $"DynamoDB_20120810.{operation}");
        request.Headers.Add("X-Amz-Date", "20250101T000000Z");
        request.Headers.TryAddWithoutValidation(
            "Authorization",
            "AWS4-HMAC-SHA256 Credential=any/20250101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0");
        using var response = await Http.SendAsync(request);
        return (response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}

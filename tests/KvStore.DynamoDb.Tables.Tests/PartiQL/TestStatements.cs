using System.Text.Json.Nodes;
using KvStore.Core.Binary;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using static KvStore.DynamoDb.Tables.Requests.TestRequests;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>Runs statements on <see cref="Table"/> without a store. Requests are encoded and decoded, as for a leader.</summary>
internal static class TestStatements
{
    public const string ByKey = " WHERE pk = 'p' AND sk = 1";

    /// <summary>Parses an ExecuteStatement. Its further members are JSON with single quotes.</summary>
    public static ExecuteStatementRequest Request(string statement, string members = "'Limit':null") =>
        Parse(ExecuteStatementRequest.Parse, $"'Statement':{JsonValue.Create(statement).ToJsonString()},{members}");

    public static SelectStatement Select(string statement) => (SelectStatement)Request(statement).Statement;

    public static (ItemWriteResult Result, Item? Stored) Apply(Statement statement, Item? current)
    {
        var reader = new FieldReader(Encode(((WriteStatement)statement).Plan(Table)));
        var write = ItemWrite.Read(ref reader);
        Assert.True(reader.IsDone);
        write.Check(Table);
        return (write.Apply(Table, current, out var stored), stored);
    }

    /// <summary>Returns one page of a SELECT over these items.</summary>
    public static Page Read(SelectStatement select, IReadOnlyList<Item> items, int limit = int.MaxValue, Item? start = null)
    {
        var page = Page.Empty;
        foreach (var request in select.PlanPage(Table, limit, start))
        {
            page = page.Concat(Read(request.After(page), items));
            if (page.LastEvaluatedKey is not null) break;
        }
        return page with { Items = [.. page.Items.Select(select.Shape)] };
    }

    public static string Quoted(object? json) => $"{json}".Replace('"', '\'');

    private static Page Read(PagedRequest request, IReadOnlyList<Item> items)
    {
        var query = (request as QueryRequest)?.Check(Table);
        var scan = (request as ScanRequest)?.Check(Table);
        var range = query?.Range ?? RowRange.All with { Begin = scan!.Start is { } start ? [.. start.Key, 0] : [] };
        var index = query?.Index ?? scan?.Index;
        var rows = items.Where(item => index is null || index.Key.KeyOf(item) is not null)
            .Select(item => (Item: item, Key: index is null
                ? KeyEncoding.OfItem(Table.Key.KeyOf(item)!.Value)
                : KeyEncoding.OfIndexEntry(index.Key.KeyOf(item)!.Value, Table.Key.KeyOf(item)!.Value)))
            .Where(row => KeyOrder.Instance.Compare(row.Key, range.Begin) >= 0)
            .Where(row => KeyOrder.Instance.Compare(row.Key, range.End) < 0)
            .OrderBy(row => row.Key, KeyOrder.Instance);

        var fields = new FieldBuffer();
        (query?.Selection ?? scan!.Selection).Write(fields);
        var reader = new FieldReader(fields.Written);
        var builder = new PageBuilder(PageSelection.Read(ref reader));
        Assert.True(reader.IsDone);
        foreach (var (item, _) in query is { IsDescending: true } ? rows.Reverse() : rows)
        {
            builder.Add(item);
            if (builder.IsFull) break;
        }
        return builder.Build();
    }
}

using System.Text;
using System.Text.Json;
using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>Runs requests without a store. Their JSON is written with single quotes, and without the table's name.</summary>
internal static class TestRequests
{
    public const string Key = "'pk':{'S':'p'},'sk':{'N':'1'}";

    private static readonly KeyAttribute Partition = new("pk", AttributeType.S);

    public static readonly TableDefinition Table = new(1, "things", new KeySchema(Partition, new("sk", AttributeType.N)))
    {
        Indexes =
        [
            new(1, "local", IsGlobal: false, new KeySchema(Partition, new("lk", AttributeType.S)), ProjectionType.KeysOnly),
            new(2, "global", IsGlobal: true, new KeySchema(new("gk", AttributeType.S), null), ProjectionType.All),
        ],
    };

    public static T Parse<T>(Func<JsonElement, T> parse, string members)
    {
        using var document = RequestJson.Parse(Json("{'TableName':'things'," + members + "}"));
        return parse(document.RootElement);
    }

    /// <summary>Returns the item with <see cref="Key"/> and these attributes.</summary>
    public static Item ItemWith(string attributes) => ItemJson.Parse(Json("{" + $"{Key},{attributes}".TrimEnd(',') + "}"));

    /// <summary>Applies an UpdateItem as a leader does, after it has been encoded and decoded.</summary>
    public static (ItemWriteResult Result, Item? Stored) Update(Item? current, string members)
    {
        var reader = new FieldReader(Encode(Parse(UpdateItemRequest.Parse, "'Key':{" + Key + "}," + members)));
        var write = ItemWrite.Read(ref reader);
        Assert.True(reader.IsDone);
        write.Check(Table);
        var reply = new FieldBuffer();
        write.Apply(Table, current, out var stored).Write(reply);
        reader = new FieldReader(reply.Written);
        var result = ItemWriteResult.Read(ref reader);
        Assert.True(reader.IsDone);
        return (result, stored);
    }

    public static ReadOnlyMemory<byte> Encode(ItemWrite write)
    {
        var fields = new FieldBuffer();
        write.Write(fields);
        return fields.Written;
    }

    public static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    public static void AssertRefused(string message, Func<object> request) =>
        Assert.Contains(message, Assert.Throws<TableException>(request).Message, StringComparison.Ordinal);

    private static byte[] Json(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));
}

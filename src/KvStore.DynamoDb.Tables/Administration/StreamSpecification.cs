using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>The parameter of CreateTable and UpdateTable that enables or disables a stream.</summary>
internal static class StreamSpecification
{
    public const string Name = "StreamSpecification";

    public static readonly (string, Shape) Member = (Name, Shape.Structure(
        Name, ("StreamEnabled", Shape.Boolean.Required()), ("StreamViewType", Shape.OneOf(StreamNames.Views))));

    /// <summary>Returns the stream that a validated request enables, or null.</summary>
    /// <exception cref="TableException">The view type is missing.</exception>
    public static StreamDefinition? Read(JsonElement json)
    {
        if (json.Member(Name) is not { } given || given.Flag("StreamEnabled") != true) return null;
        var view = given.Text("StreamViewType")
            ?? throw TableException.InvalidParameter("StreamViewType is required when StreamEnabled is true");
        return new StreamDefinition(CreatedAt: 0, (StreamView)Array.IndexOf(StreamNames.Views, view));
    }

    /// <summary>Returns the definition that a validated UpdateTable asks for.</summary>
    /// <exception cref="TableException">The stream is already enabled or disabled.</exception>
    public static TableDefinition Apply(JsonElement json, TableDefinition table) => json.Member(Name) is null
        ? table
        : (table.ActiveStream, Read(json)) switch
        {
            (not null, not null) => throw TableException.Validation($"Table already has an enabled stream: {table.Name}"),
            (null, null) => throw TableException.Validation($"Table has no stream to disable: {table.Name}"),
            var (_, requested) => table with { Stream = requested },
        };
}

using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.Core.Calls;
using KvStore.Core.Objects;

namespace KvStore.Client.Json;

/// <summary>
/// The System.Text.Json converter for <see cref="ReadResult"/>. Value and Text are null where the result's own properties throw.
/// </summary>
internal sealed class ReadResultConverter : JsonConverter<ReadResult>
{
    public override ReadResult Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var read = JsonSerializer.Deserialize<Shape>(ref reader, options)!;
        return new ReadResult
        {
            Status = read.Status,
            Siblings = read.Siblings ?? [],
            Type = read.Type,
            Context = read.Context,
            Tally = read.Tally,
            Attempts = read.Attempts,
            Problem = read.Problem ?? "",
        };
    }

    public override void Write(Utf8JsonWriter writer, ReadResult value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer,
            new Shape(
                value.Status, value.Siblings, value.Type, value.Context, value.Tally, value.Attempts, value.Problem,
                value.IsFound, value.IsKnown, value.Siblings.Count == 1 ? value.Value : default(ReadOnlyMemory<byte>?),
                value.TextOrNull),
            options);

    private sealed record Shape(
        ReadStatus Status, IReadOnlyList<ReadOnlyMemory<byte>>? Siblings, ObjectType Type, CausalToken Context,
        OperationTally Tally, int Attempts, string? Problem, bool IsFound, bool IsKnown, ReadOnlyMemory<byte>? Value,
        string? Text);
}

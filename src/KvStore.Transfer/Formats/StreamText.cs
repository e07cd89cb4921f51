using System.Text;
using System.Text.Json;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Transfer.Formats;

/// <summary>Converts the items of a stream to and from JSON objects, which differ in the fields that they have.</summary>
internal static class StreamText
{
    /// <summary>Writes the item of a cell, if it has one.</summary>
    public static void Write(Utf8JsonWriter json, Member cell, Func<ReadOnlyMemory<byte>, string> text)
    {
        if (StreamItem.Of(cell) is not { } item) return;
        json.WriteStartObject();
        switch (item)
        {
            case StreamItem.Entry { Value: var entry }:
                json.WriteString("id", $"{entry.Id}");
                json.WriteStartArray("fields");
                foreach (var field in entry.Fields()) json.WriteStringValue(text(field));
                json.WriteEndArray();
                break;
            case StreamItem.Counters counters:
                json.WriteString("last_id", $"{counters.LastId}");
                json.WriteString("max_deleted_id", $"{counters.MaxDeletedId}");
                json.WriteNumber("entries_added", counters.EntriesAdded);
                break;
            case StreamItem.Group group:
                json.WriteString("group", text(group.Name));
                json.WriteString("last_id", $"{group.LastId}");
                if (group.EntriesRead != GroupPosition.Unknown) json.WriteNumber("entries_read", group.EntriesRead);
                break;
            case StreamItem.GroupConsumer { Value: var consumer } member:
                json.WriteString("group", text(member.GroupName));
                json.WriteString("consumer", text(consumer.Name));
                json.WriteNumber("seen_at", consumer.SeenAt);
                if (consumer.ActiveAt != Consumer.Never) json.WriteNumber("active_at", consumer.ActiveAt);
                break;
            case StreamItem.Pending { Value: var delivery } pending:
                json.WriteString("group", text(pending.GroupName));
                json.WriteString("consumer", text(delivery.Consumer));
                json.WriteString("pending", $"{delivery.Id}");
                json.WriteNumber("delivered_at", delivery.DeliveredAt);
                json.WriteNumber("deliveries", delivery.Deliveries);
                break;
            case StreamItem.Idempotence { Value: var state }:
                json.WriteNumber("idmp_duration", state.Seconds);
                json.WriteNumber("idmp_maxsize", state.Size);
                json.WriteNumber("iids_added", state.Added);
                json.WriteNumber("iids_duplicates", state.Duplicates);
                break;
            case StreamItem.IdempotentAdd add:
                json.WriteString("producer_hash", Convert.ToHexStringLower(add.Name.Producer.Span));
                json.WriteString("iid_hash", Convert.ToHexStringLower(add.Name.Message.Span));
                json.WriteString("added", $"{add.Id}");
                break;
        }
        json.WriteEndObject();
    }

    /// <exception cref="KeyNotFoundException">A required field is missing.</exception>
    /// <exception cref="BadRowException">An ID or a number is invalid.</exception>
    public static StreamItem Read(JsonElement item, Func<string, byte[]> bytes)
    {
        if (Has("id"))
            return new StreamItem.Entry(StreamEntry.Of(Id("id"), [.. item.GetProperty("fields").EnumerateArray().Select(Bytes)]));
        if (Has("added")) return new StreamItem.IdempotentAdd(new AddName(Hash("producer_hash"), Hash("iid_hash")), Id("added"));
        if (Has("idmp_duration"))
            return new StreamItem.Idempotence(new IdempotenceState(
                Number("idmp_duration", 0), Number("idmp_maxsize", IdempotenceState.Default.Size), Number("iids_added", 0),
                Number("iids_duplicates", 0)));
        if (!Has("group"))
            return new StreamItem.Counters(
                Id("last_id"), Has("max_deleted_id") ? Id("max_deleted_id") : StreamId.Zero, Number("entries_added", 0));
        var group = Bytes(item.GetProperty("group"));
        if (!Has("consumer")) return new StreamItem.Group(group, Id("last_id"), Number("entries_read", GroupPosition.Unknown));
        var consumer = Bytes(item.GetProperty("consumer"));
        return Has("pending")
            ? new StreamItem.Pending(
                group, new PendingEntry(Id("pending"), consumer, Number("delivered_at", 0), Number("deliveries", 1)))
            : new StreamItem.GroupConsumer(
                group, new Consumer(consumer, Number("seen_at", 0), Number("active_at", Consumer.Never)));

        bool Has(string name) => item.TryGetProperty(name, out _);

        ReadOnlyMemory<byte> Bytes(JsonElement text) => bytes(MembersText.TextOf(text));

        StreamId Id(string name) => StreamId.Parse(Encoding.UTF8.GetBytes(MembersText.TextOf(item.GetProperty(name))))
            ?? throw Wrong(name, "an ID such as \"1526919030474-0\"");

        byte[] Hash(string name)
        {
            var digits = MembersText.TextOf(item.GetProperty(name));
            var isHash = digits.Length == 2 * AddName.HashSize && digits.All(char.IsAsciiHexDigit);
            return isHash ? Convert.FromHexString(digits) : throw Wrong(name, $"{2 * AddName.HashSize} hexadecimal digits");
        }

        long Number(string name, long otherwise) => !item.TryGetProperty(name, out var found) ? otherwise
            : found.ValueKind == JsonValueKind.Number && found.TryGetInt64(out var number) && number >= Math.Min(otherwise, 0)
                ? number
            : throw Wrong(name, "an integer, 0 or greater");

        BadRowException Wrong(string name, string rule) =>
            new($"The {name} {ReadDiagnostics.Quote(MembersText.TextOf(item.GetProperty(name)))} of a stream must be {rule}.");
    }
}

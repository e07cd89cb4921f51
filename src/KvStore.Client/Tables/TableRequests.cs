using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Client.Tables;

/// <summary>Sends each <see cref="TableAction"/> on one table. Each failure throws. Thread-safe.</summary>
internal sealed class TableRequests(KvClient client, string name)
{
    /// <summary>An item has up to 32 levels, and each takes two in DynamoDB's JSON.</summary>
    private static readonly JsonDocumentOptions ReplyOptions = new() { MaxDepth = 128 };

    private static readonly JsonWriterOptions RequestOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public KvClient Client => client;

    public string Name => name;

    /// <summary>Reads the table's current description; null if there is no such table.</summary>
    public async Task<KnownTable?> Describe(CancellationToken cancelled)
    {
        using var reply = await Send(TableAction.DescribeKeys, _ => { }, cancelled);
        if (reply!.RootElement.TryGetProperty("Table", out var table)) return client.KnownTables[name] = new KnownTable(table);
        Forget();
        return null;
    }

    public void Forget() => client.KnownTables.TryRemove(name, out _);

    /// <summary>Runs an operation whose members do not depend on the table's keys.</summary>
    public async Task<JsonDocument?> Send(TableAction action, Action<Utf8JsonWriter> members, CancellationToken cancelled) =>
        ReplyOf(await Attempt(action, members, cancelled));

    /// <summary>
    /// Runs an operation on items. The reply is null if its condition has failed. If a node refuses the request, and the table
    /// has changed since this client read its keys, it is built and sent again.
    /// </summary>
    public async Task<(JsonDocument? Reply, KnownTable Table)> Run(
        TableAction action, Action<Utf8JsonWriter, KnownTable> members, CancellationToken cancelled)
    {
        var table = client.KnownTables.GetValueOrDefault(name) ?? await Require(cancelled);
        var outcome = await Attempt(action, json => members(json, table), cancelled);
        if (!outcome.IsRefused || DenialText.IsDenial(outcome.Problem)) return (ReplyOf(outcome), table);
        var current = await Require(cancelled);
        if (current.Text != table.Text) outcome = await Attempt(action, json => members(json, current), cancelled);
        return (ReplyOf(outcome), current);
    }

    private static JsonDocument? ReplyOf(CommandOutcome outcome)
    {
        if (outcome.Status != WriteStatus.Done) throw ResultExtensions.Failure(outcome.Status, outcome.Problem);
        return outcome.Raw.IsEmpty ? null : JsonDocument.Parse(outcome.Raw, ReplyOptions);
    }

    private async Task<KnownTable> Require(CancellationToken cancelled) =>
        await Describe(cancelled)
        ?? throw new KvException($"There is no table '{name}'. Nothing was done. Create it with EnsureAsync.");

    private async Task<CommandOutcome> Attempt(TableAction action, Action<Utf8JsonWriter> members, CancellationToken cancelled)
    {
        var request = Encode(action, members);
        var ring = await client.RequireRing(isFresh: false, cancelled);
        if (!Version7.ServesTablesToClients(ring.Level))
            throw new KvException(
                "The .NET client reaches tables only when all nodes run release 0.6.0 or later. Nothing was sent. "
                + "Finish the upgrade, or use the DynamoDB port.");

        // Any node can run it, and the key only selects one.
        var key = new BucketKey(TableBucket.Name, Key.Create(BitConverter.GetBytes(client.NextRandom())));
        var call = new CommandCall(key, request, client.Options.RequestTimeout)
        {
            IsRead = action is TableAction.DescribeKeys or TableAction.GetItem or TableAction.Query or TableAction.Scan,
            IsRaw = true,
            Name = action.ToString(),
        };
        return await client.Send(call, cancelled);
    }

    private ReadOnlyMemory<byte> Encode(TableAction action, Action<Utf8JsonWriter> members)
    {
        var bytes = new ArrayBufferWriter<byte>();
        bytes.Write([InvocationFormat.Table, (byte)action]);
        using var json = new Utf8JsonWriter(bytes, RequestOptions);
        json.WriteStartObject();
        json.WriteString("TableName", name);
        members(json);
        json.WriteEndObject();
        json.Flush();
        return bytes.WrittenCount <= CommandLimits.MaxAtomicBytes
            ? bytes.WrittenMemory
            : throw new ArgumentException(
                $"The request has {bytes.WrittenCount} bytes. An item has at most 400 KB. Nothing was sent.");
    }
}

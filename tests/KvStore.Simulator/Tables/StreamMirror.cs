using KvStore.DynamoDb.Tables.Streams;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Node.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Simulator.Tables;

/// <summary>
/// Rebuilds a table from a stream with both images. Each record's old image must be the last new one, so a record that is lost,
/// repeated or out of order shows even if a later one replaces its item.
/// </summary>
internal sealed class StreamMirror(TableStreamId stream)
{
    private readonly long[] _next = [.. stream.Shards.Select(_ => 1)];
    private readonly Dictionary<string, Item> _items = [];

    public List<string> Violations { get; } = [];

    public IEnumerable<Item> Items => _items.Values;

    /// <summary>Returns the next records of a shard. It changes nothing, so its reply may be abandoned.</summary>
    public Task<ShardPage> Read(ITableService service, int shard, int limit) =>
        service.Streams.Read(stream.Shards[shard], _next[shard], limit);

    /// <summary>Applies the page that was read last, and returns whether it had records.</summary>
    public bool Apply(int shard, ShardPage page)
    {
        foreach (var record in page.Records)
        {
            var key = Show(record.Keys);
            _items.Remove(key, out var known);
            if (known?.Attributes != record.OldImage?.Attributes) Violations.Add($"the stream has {record} after [{known}]");
            if (record.NewImage is { } item) _items[key] = item;
        }
        _next[shard] += page.Records.Count;
        return page.Records.Count > 0;
    }
}

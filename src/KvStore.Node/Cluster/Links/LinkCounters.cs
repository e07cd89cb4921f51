using System.Diagnostics.Metrics;
using KvStore.Core.Links;

namespace KvStore.Node.Links;

/// <summary>Traffic counters summed over all links of a node, also published in the meter "KvStore.Links". Thread-safe.</summary>
public sealed class LinkCounters
{
    private static readonly Meter Meter = new("KvStore.Links");
    private readonly Metric _messages = new(
        "kv.links.messages", "Remote messages sent to peers, including standalone acknowledgments");
    private readonly Metric _items = new("kv.links.items", "Requests, replies and one-way messages in those messages");
    private readonly Metric _expired = new("kv.links.expired", "Items dropped after their deadline, without disk access");
    private readonly Metric _refused = new(
        "kv.links.refused", "Items refused immediately because the link was full or the peer unreachable");
    private readonly Metric _lost = new("kv.links.lost", "Requests whose connection broke before the reply");

    /// <summary>Remote messages sent: batches, and acknowledgements that went on their own.</summary>
    public long Messages => _messages.Value;

    /// <summary>The number of items sent in those messages.</summary>
    public long Items => _items.Value;

    /// <summary>The number of items that expired, before or after they were sent.</summary>
    public long Expired => _expired.Value;

    /// <summary>Items refused at once.</summary>
    public long Refused => _refused.Value;

    /// <summary>The number of requests that failed because their connection closed.</summary>
    public long Lost => _lost.Value;

    internal void OnSent(LinkBatch batch)
    {
        var items = 0;
        foreach (ref readonly var item in batch.Items.AsSpan()) items += item.Weight;
        _messages.Add(1);
        _items.Add(items);
    }

    internal void OnExpired(int items) => _expired.Add(items);

    internal void OnRefused(int items) => _refused.Add(items);

    internal void OnLost(int items) => _lost.Add(items);

    private sealed class Metric(string name, string description)
    {
        private readonly Counter<long> _counter = Meter.CreateCounter<long>(name, "{item}", description);
        private long _value;

        public long Value => Interlocked.Read(ref _value);

        public void Add(long value)
        {
            Interlocked.Add(ref _value, value);
            _counter.Add(value);
        }
    }
}

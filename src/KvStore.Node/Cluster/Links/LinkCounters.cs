using System.Diagnostics.Metrics;
using KvStore.Core.Links;

namespace KvStore.Node.Links;

/// <summary>Traffic counters summed over all links of a node, also published in the meter "KvStore.Links". Thread-safe.</summary>
internal sealed class LinkCounters
{
    private static readonly Meter Meter = new("KvStore.Links");
    private static readonly Total AllMessages = new(
        "kv.links.messages", "Remote messages sent to peers, including standalone acknowledgments");
    private static readonly Total AllItems = new("kv.links.items", "Requests, replies and one-way messages in those messages");
    private readonly Metric _expired = new("kv.links.expired", "Items dropped after their deadline, without disk access");
    private readonly Metric _refused = new(
        "kv.links.refused", "Items refused immediately because the link was full or the peer unreachable");
    private readonly Metric _lost = new("kv.links.lost", "Requests whose connection broke before the reply");
    private long _messages;
    private long _items;

    /// <summary>Remote messages sent: batches, and acknowledgements that went on their own.</summary>
    public long Messages => Interlocked.Read(ref _messages);

    /// <summary>The number of items sent in those messages.</summary>
    public long Items => Interlocked.Read(ref _items);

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
        Interlocked.Increment(ref _messages);
        Interlocked.Add(ref _items, items);
        AllMessages.Add(1);
        AllItems.Add(items);
    }

    internal void OnExpired(int items) => _expired.Add(items);

    internal void OnRefused(int items) => _refused.Add(items);

    internal void OnLost(int items) => _lost.Add(items);

    /// <summary>A sum over the process. It is observed instead of recorded, because each request has several messages.</summary>
    private sealed class Total
    {
        private long _value;

        public Total(string name, string description) =>
            Meter.CreateObservableCounter(name, () => Interlocked.Read(ref _value), "{item}", description);

        public void Add(long value) => Interlocked.Add(ref _value, value);
    }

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

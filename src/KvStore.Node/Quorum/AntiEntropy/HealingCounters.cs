using System.Diagnostics.Metrics;
using KvStore.Core.AntiEntropy;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// A node's metrics for hinted handoff, anti-entropy and tombstone reaping, in the meter "KvStore.Healing". The meter sums the
/// counters. Each gauge is written by one actor and read from any thread.
/// </summary>
internal sealed class HealingCounters
{
    private static readonly Meter Meter = new("KvStore.Healing");
    private static readonly Counter<long> Delivered = Meter.CreateCounter<long>(
        "kv.hints.delivered", "{hint}", "Hints delivered to a primary");
    private static readonly Counter<long> GivenUp = Meter.CreateCounter<long>(
        "kv.hints.given_up", "{hint}", "Hints left to anti-entropy because they expired or did not fit");
    private static readonly Counter<long> Exchanges = Meter.CreateCounter<long>(
        "kv.exchanges", "{exchange}", "Finished anti-entropy exchanges, by outcome");
    private static readonly Counter<long> Keys = Meter.CreateCounter<long>(
        "kv.exchanges.keys", "{key}", "Keys transferred by anti-entropy, by direction");
    private static readonly Counter<long> Reaped = Meter.CreateCounter<long>(
        "kv.tombstones.reaped", "{key}", "Deleted and expired keys reaped in rounds that this node started");

    private long _hints;
    private long _hintBytes;
    private long _tombstones;

    /// <summary>The number of hints that this node currently holds.</summary>
    public long Hints => Volatile.Read(ref _hints);

    /// <summary>The size of the hinted data, in bytes.</summary>
    public long HintBytes => Volatile.Read(ref _hintBytes);

    /// <summary>The number of deleted and expired keys that were not yet reaped at the last check.</summary>
    public long Tombstones => Volatile.Read(ref _tombstones);

    internal void SetHints(long hints, long bytes)
    {
        Volatile.Write(ref _hints, hints);
        Volatile.Write(ref _hintBytes, bytes);
    }

    internal void SetTombstones(long tombstones) => Volatile.Write(ref _tombstones, tombstones);

    internal static void OnDelivered() => Delivered.Add(1);

    internal static void OnGivenUp() => GivenUp.Add(1);

    internal static void OnExchange(ExchangeEnd outcome, long sent, long received)
    {
        Exchanges.Add(1, new KeyValuePair<string, object?>("outcome", NameOf(outcome)));
        if (sent > 0) Keys.Add(sent, new KeyValuePair<string, object?>("direction", "sent"));
        if (received > 0) Keys.Add(received, new KeyValuePair<string, object?>("direction", "received"));
    }

    internal static void OnReaped(long keys) => Reaped.Add(keys);

    /// <summary>Returns the metric label that tells an operator why an exchange ended.</summary>
    private static string NameOf(ExchangeEnd outcome) => outcome switch
    {
        ExchangeEnd.Complete => "complete",
        ExchangeEnd.Busy => "busy",
        ExchangeEnd.TreeIncomplete => "tree_incomplete",
        ExchangeEnd.StaleEpoch => "stale_epoch",
        ExchangeEnd.Timeout => "timeout",
        _ => "failed",
    };
}

using Akka.Actor;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Counting;
using KvStore.Ports.Runtime;

namespace KvStore.Ports.Keys;

/// <summary>
/// Counts the keys of buckets for the listeners. A round queries every partition, so all requests that arrive during a round
/// share the next one. Thread-safe.
/// <para>Invariants: (1) a request is never served by a round that began before it; (2) at most one round runs per query.</para>
/// </summary>
internal sealed class KeyCounting(IActorRef coordinator, Func<Ring> ring, TimeProvider? time = null)
{
    /// <summary>Guards against a stopped coordinator. A round has its own timeout for unresponsive primaries.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();

    /// <summary>The running rounds, each with its next round if a request is waiting for one.</summary>
    private readonly Dictionary<CountKeys, TaskCompletionSource<KeysCounted>?> _rounds = [];

    public TimeProvider Time { get; } = time ?? ListenerRuntime.Machine.Time;

    /// <summary>Returns the count that the primaries agree on, and the partitions that must be listed instead.</summary>
    public Task<KeysCounted> Agreed(BucketName bucket, CancellationToken cancelled, IReadOnlySet<PartitionId>? among = null) =>
        Join(new CountKeys(bucket, IsEstimate: false, among)).WaitAsync(cancelled);

    /// <summary>
    /// Returns the count from the reachable primaries, or null if no primary of some partition replied in time.
    /// </summary>
    public async Task<KeyTotals?> Estimate(BucketName bucket, TimeSpan timeout, IReadOnlySet<PartitionId>? among = null) =>
        (await Within(timeout, bucket, among))?.Sum;

    /// <summary>Like <see cref="Estimate"/>, and also counts items, events and snapshots.</summary>
    public Task<KeysCounted?> Contents(BucketName bucket, TimeSpan timeout) => Within(timeout, bucket, withRows: true);

    /// <summary>
    /// Estimates a bucket and the databases that may have keys. The first round usually shows that the others are empty.
    /// </summary>
    public async Task<(KeyTotals? Own, List<(BucketName Name, KeyTotals? Tally)> InUse)> WithDatabases(
        BucketName bucket, IEnumerable<BucketName> databases, TimeSpan timeout)
    {
        var began = Time.GetTimestamp();
        var inUse = new List<(BucketName, KeyTotals?)>();
        var own = await Within(timeout, bucket);
        var latest = own;
        foreach (var database in databases)
        {
            if (latest?.Vacant.Contains(database) == true) continue;
            var counted = await Within(timeout - Time.GetElapsedTime(began), database);
            if (counted?.Vacant.Contains(database) != true) inUse.Add((database, counted?.Sum));
            latest = counted ?? latest;
        }
        return (own?.Sum, inUse);
    }

    private async Task<KeysCounted?> Within(
        TimeSpan timeout, BucketName bucket, IReadOnlySet<PartitionId>? among = null, bool withRows = false)
    {
        if (timeout <= TimeSpan.Zero) return null;
        try
        {
            var question = new CountKeys(bucket, IsEstimate: true, among) { WithRows = withRows };
            var counted = await Join(question).WaitAsync(timeout, Time);
            return counted.Open.IsEmpty ? counted : null;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private Task<KeysCounted> Join(CountKeys question)
    {
        var round = new TaskCompletionSource<KeysCounted>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (!_rounds.TryAdd(question, null)) return (_rounds[question] ??= round).Task;
        }
        _ = Run(question, round);
        return round.Task;
    }

    private async Task Run(CountKeys question, TaskCompletionSource<KeysCounted>? round)
    {
        while (round is not null)
        {
            round.SetResult(await Ask(question));
            lock (_gate)
            {
                _rounds.Remove(question, out round);
                if (round is not null) _rounds.Add(question, null);
            }
        }
    }

    private async Task<KeysCounted> Ask(CountKeys question)
    {
        try
        {
            return await Time.Ask<KeysCounted>(coordinator, question, Longest);
        }
        catch (AskTimeoutException)
        {
            return KeysCounted.Nothing(ring().PartitionCount);
        }
    }
}

using System.Diagnostics;
using System.Globalization;
using System.Text;
using KvStore.Benchmarks.Engine;

namespace KvStore.Benchmarks.Load;

/// <summary>
/// One run of a plan with a given number of connections. At a fixed rate, latency is measured from when an operation was due, not
/// from when its connection was free, so a one-second stall shows in every operation of that second.
/// </summary>
internal sealed class ClusterRun(ClusterPlan plan, LoadClients clients, int connections, double zeta)
{
    private const int KeyBytes = 16;

    private readonly long _started = Stopwatch.GetTimestamp();

    /// <summary>Writes every key once, over a few connections.</summary>
    public static Task Load(ClusterPlan plan)
    {
        var load = new LoadLoop(clients: 16);
        load.Start(async turns =>
        {
            using var connection = LoadClients.Connect(plan, turns.Client);
            while (turns.Next() && turns.Operation < plan.Keys)
            {
                var name = KeyOf(turns.Operation);
                var answer = await connection.Set(name, ValueOf(name, plan.ValueBytes));
                if (answer.Error is { } error) throw new IOException($"The keys could not be loaded: {error}");
            }
        });
        return load.Completion;
    }

    public async Task<ClusterResult> Measure()
    {
        await Together(plan.WarmUp, seedShift: 1_000_000);
        var before = NodeFigures.Read(plan.Endpoints);
        var started = Stopwatch.GetTimestamp();
        var loops = await Together(plan.Length, seedShift: 0);
        var elapsed = Stopwatch.GetElapsedTime(started);
        var after = NodeFigures.Read(plan.Endpoints);
        var result = new ClusterResult(connections, elapsed, after.Since(before));
        foreach (var loop in loops) result.Add(loop);
        if (plan.IsCounting) result.Add(await Lost(loops));
        return result;
    }

    private async Task<Loop[]> Together(TimeSpan length, int seedShift)
    {
        var opened = Enumerable.Range(0, connections).Select(clients.ForLoop).ToArray();
        var loops = Array.ConvertAll(opened, _ => new Loop());
        var load = new LoadLoop(connections) { Rate = plan.Rate, Seconds = length.TotalSeconds };
        load.Start(async turns =>
        {
            using var client = opened[turns.Client];
            await RunLoop(turns, client, loops[turns.Client], seedShift);
        });
        await load.Completion;
        return loops;
    }

    private async Task RunLoop(LoadTurns turns, ILoadClient client, Loop loop, int seedShift)
    {
        var keys = new KeyChooser(plan.Keys, plan.IsZipfian, zeta, (ulong)(plan.Seed + seedShift) * 10_007 + (ulong)turns.Client);
        var counter = CounterOf(seedShift);
        while (client.Blocks ? turns.Next() : await turns.NextAsync())
        {
            if (plan.IsCounting || plan.IsOfPairs)
            {
                var count = plan.IsCounting
                    ? ((RespLoadClient)client).Call("INCR"u8, counter)
                    : IncrementPair((RespLoadClient)client, keys.Next());
                loop.Ended(isRead: false, turns.LatencyNanoseconds, count.Error?.Split(' ')[0]);
                continue;
            }
            var key = KeyOf(keys.Next());
            var isRead = keys.Percent() < plan.ReadShare;
            var answer = isRead ? await client.Get(key) : await client.Set(key, ValueOf(key, plan.ValueBytes));
            loop.Ended(isRead, turns.LatencyNanoseconds, Verdict(isRead, key, answer));
        }
    }

    private RespAnswer IncrementPair(RespLoadClient connection, long tag)
    {
        var one = $"{{{tag}}}a";
        var other = $"{{{tag}}}b";
        return plan.Mix == "t" ? connection.IncrementInTransaction(one, other) : connection.IncrementInScript(one, other);
    }

    /// <summary>Counts the increments that were acknowledged but are missing; there should be none.</summary>
    private async Task<Loop> Lost(Loop[] loops)
    {
        using var connection = LoadClients.Connect(plan, 0);
        var answer = await connection.Get(CounterOf(seedShift: 0));
        var answered = loops.Sum(loop => loop.Writes.Count - loop.Failures.Values.Sum());
        var lost = answered - long.Parse(answer.Value.Span, CultureInfo.InvariantCulture);
        var told = new Loop();
        if (lost > 0) told.Failures["lost"] = lost;
        return told;
    }

    /// <summary>A new key for each run, and one for the warm-up.</summary>
    private byte[] CounterOf(int seedShift) => Encoding.ASCII.GetBytes($"counter-{_started}-{connections}-{seedShift}");

    /// <summary>Returns the error, or null on success. A value contains its key, so a wrong value is detected.</summary>
    private string? Verdict(bool isRead, byte[] key, RespAnswer answer)
    {
        if (answer.Error is { } error) return error.Split(' ')[0];
        if (!isRead) return null;
        if (answer.Value.IsEmpty) return "not found";
        var named = Math.Min(KeyBytes, plan.ValueBytes);
        return answer.Value.Length == plan.ValueBytes && answer.Value.Span[..named].SequenceEqual(key.AsSpan(0, named))
            ? null
            : "wrong value";
    }

    public static byte[] KeyOf(long key) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"user{key:D12}"));

    public static byte[] ValueOf(byte[] key, int bytes)
    {
        var value = new byte[bytes];
        value.AsSpan().Fill((byte)'v');
        key.AsSpan(0, Math.Min(key.Length, bytes)).CopyTo(value);
        return value;
    }

    /// <summary>The results of one connection.</summary>
    internal sealed class Loop
    {
        public LatencyHistogram Reads { get; } = new();

        public LatencyHistogram Writes { get; } = new();

        public Dictionary<string, long> Failures { get; } = [];

        public void Ended(bool isRead, long nanoseconds, string? failure)
        {
            (isRead ? Reads : Writes).Add(nanoseconds);
            if (failure is not null) Failures[failure] = Failures.GetValueOrDefault(failure) + 1;
        }
    }
}

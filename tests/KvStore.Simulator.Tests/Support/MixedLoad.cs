using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Sends a mix of requests at a fixed rate, and afterwards checks that each change was applied once: increments return distinct
/// values and add up, no list element is lost or doubled, each lock has one winner, and no value is replaced by an older one.
/// </summary>
internal sealed class MixedLoad(World world, SimulatedCluster cluster)
{
    private const int Keys = 12;

    /// <summary>Large enough that the engines flush their memtables, and reads reach the disk.</summary>
    private static readonly string Padding = new('x', 3000);

    private readonly SingleAttempts _client = new(world, cluster);
    private readonly List<(BucketKey Key, string Name, string Argument, SingleAttempts.Attempt Attempt)> _changes = [];
    private readonly Dictionary<BucketKey, int> _lastSet = [];
    private readonly HashSet<BucketKey> _beingSet = [];
    private int _sent;

    public IReadOnlyList<SingleAttempts.Attempt> History => _client.History;

    public List<string> Violations { get; } = [];

    /// <summary>Sends a request every 10 ms to one of the nodes until the task ends, and waits for the replies.</summary>
    public async Task RunUntil(Task end, IReadOnlyList<int> nodes)
    {
        var requests = new List<Task>();
        for (; !end.IsCompleted; await world.Delay(TimeSpan.FromMilliseconds(10)))
            requests.Add(SendOne(nodes[world.Random.Next(nodes.Count)], world.Random.Next(Keys), ++_sent));
        await Task.WhenAll([.. requests, end]);
    }

    /// <summary>Compares the final values with the history. All faults must be healed.</summary>
    public async Task Check()
    {
        foreach (var key in _lastSet.Keys) await CheckValue(0, key);
        foreach (var ofKey in _changes.GroupBy(change => (change.Key, change.Name)))
        {
            var (key, name) = ofKey.Key;
            var done = ofKey.Where(change => change.Attempt.IsDone).ToList();
            var possible = ofKey.Where(change => change.Attempt.Result != RequestResult.NotDone).ToList();
            if (name == "SETNX")
            {
                Require(done.Count(change => change.Attempt.Values is ["1"]) <= 1, $"{key} has two winners");
                continue;
            }
            Require(done.DistinctBy(change => change.Attempt.Values[0]).Count() == done.Count, $"{key} returned a value twice");
            if (name == "INCR")
            {
                var total = int.Parse((await _client.Run(0, key, "INCRBY", "0")).Done()[0], provider: null);
                Require(
                    total >= done.Count && total <= possible.Count, $"{key} is {total}, not {done.Count} to {possible.Count}");
                continue;
            }
            var list = (await _client.Run(0, key, "LRANGE", "0", "-1")).Done();
            Require(list.Distinct().Count() == list.Length, $"{key} has an element twice");
            Require(done.TrueForAll(change => list.Contains(change.Argument)), $"{key} has lost an element");
            Require(!list.Except(possible.Select(change => change.Argument)).Any(), $"{key} has an element that was refused");
        }
    }

    private Task SendOne(int node, int key, int number) => world.Random.Next(7) switch
    {
        0 => Change(node, SingleAttempts.KeyOf($"counter{key}"), "INCR"),
        1 => Change(node, SingleAttempts.KeyOf($"counter{key}", RegisterClients.Bucket), "INCR"),
        2 => Change(node, SingleAttempts.KeyOf($"list{key}"), "RPUSH", $"{number}"),
        3 => Change(node, SingleAttempts.KeyOf($"lock{number / 20}"), "SETNX", $"{number}"),
        4 => CheckValue(node, SingleAttempts.KeyOf($"value{key}")),
        5 => _client.Run(node, SingleAttempts.KeyOf($"list{key}"), "LLEN"),
        _ => Set(node, SingleAttempts.KeyOf($"value{key}"), number),
    };

    private async Task Change(int node, BucketKey key, string name, params string[] arguments) =>
        _changes.Add((key, name, arguments.FirstOrDefault() ?? "", await _client.Run(node, key, name, arguments)));

    /// <summary>Writes a key one request at a time. After an unknown outcome, that key gets no further write.</summary>
    private async Task Set(int node, BucketKey key, int number)
    {
        if (!_beingSet.Add(key)) return;
        var attempt = await _client.Set(node, key, $"{number} {Padding}");
        if (attempt.IsDone) _lastSet[key] = number;
        if (attempt.Result != RequestResult.Unknown) _beingSet.Remove(key);
    }

    private async Task CheckValue(int node, BucketKey key)
    {
        var acknowledged = _lastSet.GetValueOrDefault(key);
        if (await _client.Get(node, key) is not { IsDone: true } read) return;
        var found = read.Values is [var latest, ..] ? int.Parse(latest.Split(' ')[0], provider: null) : 0;
        Require(found >= acknowledged, $"{key} is {found} at {read.SentAt}, after {acknowledged} was acknowledged");
    }

    private void Require(bool holds, string violation)
    {
        if (!holds) Violations.Add(violation);
    }
}

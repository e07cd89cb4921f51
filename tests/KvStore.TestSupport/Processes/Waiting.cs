using System.Diagnostics;

namespace KvStore.TestSupport.Processes;

/// <summary>Polls real processes until a condition holds.</summary>
internal static class Waiting
{
    /// <summary>The limit of every wait in the harness. It ends a test that hangs, and says nothing about speed.</summary>
    public static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(TestLength.Of(5, 20));

    /// <summary>Polls until the condition holds. The interval grows with the wait, so that a short wait ends promptly.</summary>
    /// <param name="everyMilliseconds">The longest interval.</param>
    /// <exception cref="TimeoutException">The <see cref="HangGuard"/> has passed.</exception>
    public static async Task Until(Func<Task<bool>> holds, string what, int everyMilliseconds = 200)
    {
        var waited = Stopwatch.StartNew();
        while (!await holds())
        {
            if (waited.Elapsed > HangGuard) throw new TimeoutException($"not within {HangGuard.TotalSeconds} s: {what}");
            var interval = Math.Min(everyMilliseconds, Math.Max(10, waited.ElapsedMilliseconds / 20));
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(interval));
            await pace.WaitForNextTickAsync();
        }
    }

    /// <summary>
    /// Waits until a node sees this many members of its Akka.NET cluster up, and none unreachable. A node serves as soon as it
    /// has the ring, but may join that cluster later.
    /// </summary>
    public static Task UntilAkkaMembersAreUp(int consolePort, int members) => Until(
        async () => (await Programs.Kv("console", $"127.0.0.1:{consolePort}", "cluster", "show", "-s", "up")).Output is var shown
            && shown.EndsWith($"Count: {members} nodes", StringComparison.Ordinal)
            && !shown.Contains("unreachable", StringComparison.Ordinal),
        $"{members} members are up");

    /// <summary>Starts anti-entropy on every node, and waits until no exchange finds a difference.</summary>
    public static async Task UntilTreesAreEqual(IEnumerable<HttpApi> nodes)
    {
        foreach (var node in nodes) await node.Post("repair");
        foreach (var node in nodes)
        {
            await Until(
                async () => await node.Get("anti-entropy") is var trees
                    && trees.GetProperty("equal").GetInt64() == trees.GetProperty("pairs").GetInt64(),
                "a node's trees equal the others'");
        }
    }

    /// <summary>Waits until no hint is pending.</summary>
    public static async Task UntilHintsAreDelivered(IEnumerable<HttpApi> nodes)
    {
        foreach (var node in nodes) await Until(async () => await node.Number("hints", "hints") == 0, "hints are delivered");
    }
}

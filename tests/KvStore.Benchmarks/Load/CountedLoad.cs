using System.Net;

namespace KvStore.Benchmarks.Load;

/// <summary>A closed-loop load of 50 % GET and 50 % SET on zipfian keys, counted second by second.</summary>
internal static class CountedLoad
{
    private const int Keys = 100_000, ValueBytes = 100;

    /// <summary>Returns the operations that succeeded in each second.</summary>
    public static long[] Run(IReadOnlyList<IPEndPoint> endpoints, int connections, int seconds)
    {
        var counts = new long[seconds];
        var zeta = KeyChooser.Zeta(Keys);
        var load = new LoadLoop(connections) { Seconds = seconds };
        load.Run(turns =>
        {
            var keys = new KeyChooser(Keys, isZipfian: true, zeta, (ulong)turns.Client);
            using var client = new RespLoadClient(new RespConnection(endpoints[turns.Client % endpoints.Count]));
            while (turns.Next())
            {
                var key = ClusterRun.KeyOf(keys.Next());
                var answer = keys.Percent() < 50
                    ? client.Call("GET"u8, key)
                    : client.Call("SET"u8, key, ClusterRun.ValueOf(key, ValueBytes));
                var second = (int)load.Clock.Elapsed.TotalSeconds;
                if (second < seconds && answer.Error is null) Interlocked.Increment(ref counts[second]);
            }
        });
        return counts;
    }
}

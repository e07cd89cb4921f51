using System.Net;

namespace KvStore.Benchmarks.Capacity;

/// <summary>Writes sessions in pipelines, over a few connections to each node.</summary>
internal static class SessionWriter
{
    private const int ConnectionsPerNode = 2, Depth = 100, MaxAttempts = 10;

    /// <summary>Returns the bytes of the keys and values that were written.</summary>
    /// <param name="keyOf">Returns the key's number for each index below <paramref name="count"/>.</param>
    public static long Write(IReadOnlyList<IPEndPoint> endpoints, int count, Func<int, long> keyOf)
    {
        var connections = ConnectionsPerNode * endpoints.Count;
        var bytes = 0L;
        new LoadLoop(connections).Run(turns =>
        {
            using var connection = new RespConnection(endpoints[turns.Client % endpoints.Count]);
            var random = new Random();
            foreach (var indexes in Enumerable.Range(0, count).Where(index => index % connections == turns.Client).Chunk(Depth))
            {
                var sessions = indexes.Select(index => (Key: Sessions.Key(keyOf(index)), Value: Sessions.Value(random))).ToList();
                Interlocked.Add(ref bytes, sessions.Sum(session => session.Key.Length + session.Value.Length));
                Send(connection, sessions);
            }
        });
        return bytes;
    }

    /// <summary>Repeats the writes that fail, as an import would: a node refuses writes while compaction is behind.</summary>
    private static void Send(RespConnection connection, List<(string Key, string Value)> sessions)
    {
        for (var attempt = 1; ; attempt++)
        {
            var failed = new List<(string, string)>();
            var error = "";
            foreach (var (key, value) in sessions) connection.Write("SET", key, value);
            connection.Flush();
            foreach (var session in sessions)
            {
                if (RespAnswer.Of(connection.Read()).Error is not { } refusal) continue;
                error = refusal;
                failed.Add(session);
            }
            if (failed.Count == 0) return;
            if (attempt == MaxAttempts) throw new IOException($"The sessions could not be written: {error}");
            Console.Error.WriteLine($"repeating {failed.Count} writes: {error}");
            Thread.Sleep(100 * attempt);
            sessions = failed;
        }
    }
}

using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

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
        return Threads.Run(connections, number =>
        {
            using var client = new TcpClient { NoDelay = true };
            client.Connect(endpoints[number % endpoints.Count]);
            using var replies = new StreamReader(client.GetStream(), Encoding.ASCII);
            var (random, bytes) = (new Random(), 0L);
            foreach (var indexes in Enumerable.Range(0, count).Where(index => index % connections == number).Chunk(Depth))
            {
                var sessions = indexes.Select(index => (Key: Sessions.Key(keyOf(index)), Value: Sessions.Value(random))).ToList();
                bytes += sessions.Sum(session => session.Key.Length + session.Value.Length);
                Send(client.GetStream(), replies, sessions);
            }
            return bytes;
        }).Sum();
    }

    /// <summary>Repeats the writes that fail, as an import would: a node refuses writes while compaction is behind.</summary>
    private static void Send(Stream output, StreamReader replies, List<(string Key, string Value)> sessions)
    {
        for (var attempt = 1; ; attempt++)
        {
            var (text, failed, error) = (new StringBuilder(), new List<(string, string)>(), "");
            foreach (var (key, value) in sessions)
                text.Append(
                    CultureInfo.InvariantCulture, $"*3\r\n$3\r\nSET\r\n${key.Length}\r\n{key}\r\n${value.Length}\r\n{value}\r\n");
            output.Write(Encoding.ASCII.GetBytes(text.ToString()));
            foreach (var session in sessions)
            {
                if (replies.ReadLine() is var reply && reply == "+OK") continue;
                error = reply ?? throw new IOException("A node closed a connection.");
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

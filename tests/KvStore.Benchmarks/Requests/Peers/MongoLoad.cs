using System.Diagnostics;
using System.Globalization;
using System.Text;
using KvStore.Benchmarks.Engine;

namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>
/// Reads and replaces documents by their id. Like a <see cref="WorkloadRun"/>, it runs on the calling thread, and only replaces
/// digits in requests that are already encoded.
/// </summary>
internal sealed class MongoLoad(Subject subject, int keys, string readConcern)
{
    private const string Database = "bench", Collection = "keys", Key = "########", Noise = "%%%%%%%%";
    private const int KeysInBatch = 1000, Numbers = 100_000_000;

    /// <summary>Turns a wait for a stalled secondary into an error.</summary>
    private const int TimeoutMilliseconds = 10_000;

    private static readonly byte[] WriteConcern =
        Bson.Document(("w", "majority"), ("j", true), ("wtimeout", TimeoutMilliseconds));

    private static readonly byte[] Filter = Bson.Document(("_id", $"key:{Key}"));
    private static readonly string Value = Noise.PadRight(CommandTemplate.ValueBytes, 'x');

    private readonly Request _read = new(MongoConnection.Message(
        Database, ("find", Collection), ("filter", Filter), ("limit", 1), ("singleBatch", true),
        ("readConcern", Bson.Document(("level", readConcern)))));

    private readonly Request _write = new(MongoConnection.Message(
        Database, ("update", Collection),
        ("updates", new object[] { Bson.Document(("q", Filter), ("u", Bson.Document(("v", Value)))) }),
        ("writeConcern", WriteConcern)));

    public void WriteEachKey()
    {
        Console.Error.WriteLine($"{subject.Name}: insert of {keys:N0} keys");
        using var connection = new MongoConnection(subject.Endpoints[0]);
        foreach (var batch in Enumerable.Range(0, keys).Chunk(KeysInBatch))
        {
            object[] documents = [.. batch.Select(key => Bson.Document(("_id", $"key:{key:D8}"), ("v", Value)))];
            var isInserted = connection.Call(MongoConnection.Message(
                Database, ("insert", Collection), ("documents", documents), ("writeConcern", WriteConcern)));
            if (!isInserted)
                throw new IOException($"{subject.Name} refused the keys: {Encoding.ASCII.GetString(connection.Reply)}");
        }
    }

    /// <summary>Connects, and takes one measurement. The load has no pipelines.</summary>
    public Sample Measure(Workload workload, int seconds)
    {
        var connections = new List<MongoConnection>();
        try
        {
            while (connections.Count < workload.Connections) connections.Add(new MongoConnection(subject.Endpoints[0]));
            return subject.Measure(() => Run(connections, workload.ReadPercent, seconds));
        }
        finally
        {
            foreach (var connection in connections) connection.Dispose();
        }
    }

    private static bool HasFoundKey(ReadOnlySpan<byte> reply, bool isRead) => isRead
        ? !Bson.Find(Bson.Find(Bson.Find(reply, "cursor"u8), "firstBatch"u8), "0"u8).IsEmpty
        : Bson.Find(reply, "n"u8) is [1, ..];

    private LoadResult Run(List<MongoConnection> connections, int readPercent, int seconds)
    {
        var latencies = new LatencyHistogram();
        var random = new BenchRandom((ulong)Stopwatch.GetTimestamp());
        var sentAt = new long[connections.Count];
        var isRead = new bool[connections.Count];
        var end = Stopwatch.GetTimestamp() + seconds * Stopwatch.Frequency;
        var elapsed = PolledLoad.Run(connections.ConvertAll(connection => connection.Socket), SendNext, Receive);
        return new LoadResult(latencies.Count, elapsed, latencies.Percentile(0.99) / 1e6);

        bool SendNext(int i)
        {
            sentAt[i] = Stopwatch.GetTimestamp();
            if (sentAt[i] >= end) return false;
            isRead[i] = random.Below(100) < readPercent;
            var request = isRead[i] ? _read : _write;
            connections[i].Send(request.With(random.Below(keys), random.Below(Numbers)));
            return true;
        }

        bool Receive(int i)
        {
            var isComplete = connections[i].Receive();
            if (!isComplete) return false;
            if (!connections[i].HasSucceeded) subject.CountErrors("failed commands", 1);
            else if (!HasFoundKey(connections[i].Reply, isRead[i])) subject.CountErrors("missing values", 1);
            else latencies.Add((long)Stopwatch.GetElapsedTime(sentAt[i]).TotalNanoseconds);
            return true;
        }
    }

    private sealed class Request(byte[] bytes)
    {
        private readonly int _keyAt = bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(Key));
        private readonly int _noiseAt = bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(Noise));

        /// <param name="noise">Changes the value, because MongoDB would skip a write that changes nothing.</param>
        public byte[] With(long key, long noise)
        {
            key.TryFormat(bytes.AsSpan(_keyAt), out _, "D8", CultureInfo.InvariantCulture);
            if (_noiseAt >= 0) noise.TryFormat(bytes.AsSpan(_noiseAt), out _, "D8", CultureInfo.InvariantCulture);
            return bytes;
        }
    }
}

using System.Diagnostics;
using System.Text;
using KvStore.Benchmarks.Engine;

namespace KvStore.Benchmarks.Requests;

/// <summary>A closed-loop load of one DynamoDB operation, which runs on the calling thread.</summary>
/// <param name="Operation">The operation's name.</param>
/// <param name="Body">Returns the request for a number below <paramref name="Count"/>.</param>
/// <param name="Count">The number of different requests.</param>
/// <param name="Expected">Text that a reply must contain to count as a success.</param>
internal sealed record DynamoDbLoad(string Operation, Func<int, string> Body, int Count, string Expected)
{
    public int Connections { get; init; } = 64;

    /// <summary>Sends uniformly distributed requests.</summary>
    public LoadResult RunFor(Subject subject, int seconds)
    {
        var clock = Stopwatch.StartNew();
        return Run(subject, () => clock.Elapsed.TotalSeconds < seconds ? Random.Shared.Next(Count) : null);
    }

    /// <summary>Sends each request, and sends it again until it has succeeded.</summary>
    public void SendEach(Subject subject)
    {
        Console.Error.WriteLine($"{subject.Name}: {Count:N0} requests of {Operation}");
        for (var pending = new Queue<int>(Enumerable.Range(0, Count)); pending.Count > 0;)
        {
            var failed = new Queue<int>();
            if (Run(subject, () => pending.TryDequeue(out var number) ? number : null, failed.Enqueue).Operations == 0)
                throw new IOException($"{failed.Count:N0} requests of {Operation} keep failing: {subject.TakeErrors()}.");
            pending = failed;
        }
    }

    private LoadResult Run(Subject subject, Func<int?> next, Action<int>? onFailure = null)
    {
        var latencies = new LatencyHistogram();
        var expected = Encoding.ASCII.GetBytes(Expected);
        var numbers = new int[Connections];
        var all = Enumerable.Range(0, Connections).Select(i => new DynamoDbConnection(subject.EndpointOf(i))).ToList();
        var seconds = PolledLoad.Run(all.ConvertAll(connection => connection.Socket), SendNext, Receive);
        all.ForEach(connection => connection.Dispose());
        return new LoadResult(latencies.Count, seconds, latencies.Percentile(0.99) / 1e6);

        bool SendNext(int tag)
        {
            if (next() is not { } number) return false;
            all[tag].Send(Operation, Body(numbers[tag] = number));
            return true;
        }

        bool Receive(int tag)
        {
            if (!all[tag].Receive()) return false;
            Record(all[tag], numbers[tag]);
            return true;
        }

        void Record(DynamoDbConnection connection, int number)
        {
            if (connection.IsSuccess && connection.Body.IndexOf(expected) >= 0)
            {
                latencies.Add((long)Stopwatch.GetElapsedTime(connection.SentAt).TotalNanoseconds);
                return;
            }
            subject.CountErrors($"{(connection.IsSuccess ? "incomplete" : "failed")} {Operation}", 1);
            onFailure?.Invoke(number);
        }
    }
}

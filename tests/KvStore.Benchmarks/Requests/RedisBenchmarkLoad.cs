using System.Diagnostics;
using System.Globalization;

namespace KvStore.Benchmarks.Requests;

/// <summary>Runs tests of redis-benchmark or valkey-benchmark against the first server of a system.</summary>
internal sealed class RedisBenchmarkLoad(string program, Subject subject)
{
    public const string KeyRange = "100000";

    /// <summary>The columns of the program's CSV output.</summary>
    private const int RateColumn = 1, P99Column = 6;

    /// <summary>Repeats the tests in short runs, until the nodes have compiled their code.</summary>
    public void WarmUp(IReadOnlyList<RedisBenchmarkTest> tests)
    {
        var runs = 0;
        subject.WarmUp("redis-benchmark", seconds =>
        {
            var clock = Stopwatch.StartNew();
            for (; clock.Elapsed.TotalSeconds < seconds; runs++) Run(tests[runs % tests.Count], RedisBenchmarkTest.MinRequests);
        });
    }

    /// <summary>Makes every round begin with the same collections, however often a system has run the tests before.</summary>
    public void DeleteCollections()
    {
        using var connection = new RespConnection(subject.Endpoints[0]);
        foreach (var key in RedisBenchmarkTest.Collections) connection.Require("DEL", key);
    }

    public Sample Measure(RedisBenchmarkTest test, int requests) => subject.Measure(() => Run(test, requests));

    private LoadResult Run(RedisBenchmarkTest test, int requests)
    {
        var server = subject.Endpoints[0];
        string[] arguments =
            ["-h", $"{server.Address}", "-p", $"{server.Port}", "-r", KeyRange, "-n", $"{requests}", "--csv", .. test.Arguments];
        var ended = Programs.Run(program, arguments, timeout: Timeout.InfiniteTimeSpan).GetAwaiter().GetResult();
        var cells = ended.Output.Split('\n')[^1].Trim('"').Split("\",\"");
        // The program stops at the first error reply. It prints no result for a test that it does not know.
        if (ended.ExitCode != 0 || cells.Length <= P99Column || cells[0] == "test")
        {
            Console.Error.WriteLine($"{subject.Name}: {test.Name} has no result. {ended.Errors}");
            subject.CountErrors($"failed runs of {test.Title}", 1);
            return new LoadResult(Operations: 0, Seconds: 1, P99: double.NaN);
        }
        return new LoadResult(requests, requests / Number(RateColumn), Number(P99Column));

        double Number(int column) => double.Parse(cells[column], CultureInfo.InvariantCulture);
    }
}

using System.Collections.Concurrent;
using System.Diagnostics;

namespace KvStore.EndToEnd;

/// <summary>
/// A running program that uses DynamoDB. One test owns it; its output arrives on any thread.
/// <para>Its last arguments are the endpoints of nodes. It creates a table, and repeats a round of work, which checks its own
/// results, until its input is closed. It prints "round N" after each. It exits with 0 after its last checks.</para>
/// </summary>
internal sealed class DynamoDbProgram : IAsyncDisposable
{
    private readonly string _name;
    private readonly ChildProcess _process;
    private readonly ConcurrentQueue<string> _other = new();
    private readonly Stopwatch _running = Stopwatch.StartNew();
    private int _rounds;

    public DynamoDbProgram(string name, string[] command, (string Id, string Secret) key)
    {
        _name = name;
        _process = new ChildProcess(command, Record, start => Isolate(start.Environment, key));
    }

    private int Rounds => Volatile.Read(ref _rounds);

    public static string Source(string name) =>
        Path.Combine(Programs.Root, "tests", "KvStore.EndToEnd.Tests", "RealClients", name);

    /// <summary>The timeout applies to each round, because the slowest programs need many seconds for one.</summary>
    public async Task UntilItFinishes(int moreRounds)
    {
        foreach (var round in Enumerable.Range(Rounds + 1, moreRounds))
            await _process.Until(() => Task.FromResult(Rounds >= round), $"{_name} finishes round {round}");
    }

    /// <summary>Ends the rounds, and waits for the program's last checks.</summary>
    public async Task Verify()
    {
        var exitCode = await _process.Close();
        _running.Stop();
        Assert.True(exitCode == 0, $"{_name} has failed");
    }

    public override string ToString() =>
        string.Join("\n  ", _other.Take(40).Prepend($"{_name}: {Rounds} rounds in {_running.Elapsed.TotalSeconds:F0} s"));

    public ValueTask DisposeAsync()
    {
        _process.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Keeps the SDKs from the developer's credentials, from proxies and from the instance metadata service.</summary>
    private static void Isolate(IDictionary<string, string?> environment, (string Id, string Secret) key)
    {
        foreach (var name in environment.Keys.Where(IsForSdks).ToList()) environment.Remove(name);
        (environment["AWS_ACCESS_KEY_ID"], environment["AWS_SECRET_ACCESS_KEY"]) = key;
        environment["AWS_REGION"] = "eu-west-1";
        environment["AWS_EC2_METADATA_DISABLED"] = "true";
        environment["AWS_CONFIG_FILE"] = environment["AWS_SHARED_CREDENTIALS_FILE"] = "/dev/null";
        environment["AWS_PAGER"] = "";
        // A stalled node throttles requests for longer than the SDKs retry by default.
        environment["AWS_MAX_ATTEMPTS"] = "30";

        static bool IsForSdks(string name) =>
            name.StartsWith("AWS_", StringComparison.Ordinal) || name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);
    }

    private void Record(string line)
    {
        if (line.StartsWith("round ", StringComparison.Ordinal)) Interlocked.Increment(ref _rounds);
        else _other.Enqueue(line);
    }
}

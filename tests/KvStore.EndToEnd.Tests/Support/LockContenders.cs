using System.Collections.Concurrent;

namespace KvStore.EndToEnd;

/// <summary>Processes that contend for the same locks, and their output. Used by one test.</summary>
internal sealed class LockContenders : IAsyncDisposable
{
    private readonly List<ChildProcess> _processes;
    private readonly ConcurrentQueue<string[]> _printed = new();
    private readonly ConcurrentQueue<string> _errors = new();

    /// <summary>Starts one process per port.</summary>
    public LockContenders(IEnumerable<int> ports, string[] modes)
    {
        _processes = [.. ports.Select(port => new ChildProcess(["dotnet", Programs.LockContender, $"{port}", .. modes], Record))];

        void Record(string line)
        {
            if (line.Split(' ') is var words && modes.Contains(words[0])) _printed.Enqueue(words);
            else _errors.Enqueue(line);
        }
    }

    /// <summary>The most recent errors of the processes.</summary>
    public string Errors => string.Join('\n', _errors.Distinct().TakeLast(20));

    public int Count(string mode, string word) => Lines(mode, word).Count();

    /// <summary>Returns the periods in which a process held the lock, ordered by start.</summary>
    public List<(TimeSpan From, TimeSpan Until)> Holds(string mode) =>
        [.. Lines(mode, "held").Select(line => (new TimeSpan(long.Parse(line[2])), new TimeSpan(long.Parse(line[3])))).Order()];

    public Task UntilPrinted(string mode, string word, int times = 1) => Waiting.Until(
        () =>
        {
            if (_processes.Exists(process => process.HasExited)) Assert.Fail($"a contender has ended:\n{Errors}");
            return Task.FromResult(Count(mode, word) >= times);
        },
        $"'{mode} {word}' occurs {times} times");

    /// <summary>Kills the processes. Their output remains available.</summary>
    public ValueTask DisposeAsync()
    {
        foreach (var process in _processes) process.Dispose();
        return ValueTask.CompletedTask;
    }

    private IEnumerable<string[]> Lines(string mode, string word) =>
        _printed.Where(line => line.Length > 1 && line[0] == mode && line[1] == word);
}

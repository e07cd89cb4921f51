using System.Diagnostics;

namespace KvStore.EndToEnd;

/// <summary>
/// The producer and the workers of one queue, and what they have printed. One test owns it; their output arrives on any thread.
/// <para>Job N returns the square of N, and prints "ran N". The producer keeps about 20 jobs in the queue until its input is
/// closed. It prints "added N" when the library has accepted a job, and "finished N" when it has read the right result. It exits
/// with 0 if the library then reports no job as left over. Any other line is an error or a message of the library's log.</para>
/// </summary>
internal sealed class JobQueue : IAsyncDisposable
{
    private readonly QueueLibrary _library;
    private readonly List<ChildProcess> _workers;
    private readonly ChildProcess _producer;
    private readonly Lock _lock = new();
    private readonly List<string> _added = [], _ran = [], _finished = [], _other = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private TimeSpan _lastFinished, _longestPause;

    /// <summary>Starts a worker at each port, and the producer at the first.</summary>
    public JobQueue(QueueLibrary library, string name, IReadOnlyList<int> ports)
    {
        _library = library;
        _workers = [.. ports.Select(port => Start("worker", port, name))];
        _producer = Start("producer", ports[0], name);
    }

    public int Finished
    {
        get
        {
            lock (_lock) return _finished.Count;
        }
    }

    /// <summary>Waits until this many jobs are finished. Fails if a process exits, or if the queue stalls.</summary>
    public async Task UntilFinished(int jobs)
    {
        for (int before; (before = Finished) < jobs;)
        {
            await Waiting.Until(
                () =>
                {
                    Assert.False(_workers.Append(_producer).Any(one => one.HasExited), $"a {_library.Name} process has exited");
                    return Task.FromResult(Finished > before);
                },
                $"{_library.Name} finishes another job");
        }
    }

    /// <summary>Stops the producer, and checks every job that the library has accepted.</summary>
    public async Task Verify()
    {
        Assert.True(await _producer.Close() == 0, $"the {_library.Name} producer has failed");
        Assert.False(_workers.Exists(worker => worker.HasExited), $"a {_library.Name} worker has exited");
        StopAll();
        Assert.Empty(_added.Except(_ran));
        Assert.Empty(_added.Except(_finished));
        if (!_library.MayRepeat) Assert.Distinct(_ran);
    }

    public string Report()
    {
        lock (_lock)
        {
            var lines = _other.CountBy(line => line).Take(60).Select(line => $"\n  {line.Value} x {line.Key}");
            return $"{_library.Name}: {_added.Count} jobs added, {_finished.Count} finished "
                + $"in {_lastFinished.TotalSeconds:F0} s, "
                + $"{_added.Except(_ran).Count()} not run, {_ran.Count - _ran.Distinct().Count()} repeated, "
                + $"longest pause {_longestPause.TotalSeconds:F1} s, {_other.Count} other lines{string.Concat(lines)}";
        }
    }

    public ValueTask DisposeAsync()
    {
        StopAll();
        return ValueTask.CompletedTask;
    }

    /// <summary>Kills the processes, and reads the rest of their output.</summary>
    private void StopAll()
    {
        foreach (var process in _workers.Append(_producer)) process.Dispose();
    }

    private ChildProcess Start(string role, int port, string name) => new([.. _library.Command, role, $"{port}", name], Record);

    private void Record(string line)
    {
        lock (_lock)
        {
            switch (line.Split(' '))
            {
                case ["added", var job]:
                    _added.Add(job);
                    break;
                case ["ran", var job]:
                    _ran.Add(job);
                    break;
                case ["finished", var job]:
                    var now = _clock.Elapsed;
                    if (_finished.Count > 0 && now - _lastFinished > _longestPause) _longestPause = now - _lastFinished;
                    _lastFinished = now;
                    _finished.Add(job);
                    break;
                default:
                    _other.Add(line);
                    break;
            }
        }
    }
}

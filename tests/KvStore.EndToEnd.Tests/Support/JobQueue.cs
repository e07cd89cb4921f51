using System.Diagnostics;
using System.Text.RegularExpressions;

namespace KvStore.EndToEnd;

/// <summary>
/// The producer and the workers of one queue, and what they have printed. One test owns it; their output arrives on any thread.
/// <para>Job N returns the square of N, and prints "ran N". The producer keeps about 20 jobs in the queue until its input is
/// closed. It prints "added N" when the library has accepted a job, and "finished N" when it has read the right result. It exits
/// with 0 if the library then reports no job as left over. A line that begins with "wrong" reports a wrong result.</para>
/// <para>The libraries do not expect the errors of a stalled node. Each one that the nodes have counted therefore excuses one
/// worker's exit, and one lost or repeated job. Without such errors, nothing is excused.</para>
/// </summary>
internal sealed class JobQueue : IAsyncDisposable
{
    private readonly QueueLibrary _library;
    private readonly string _name;
    private readonly IReadOnlyList<int> _ports;
    private readonly List<ChildProcess> _workers;
    private readonly ChildProcess _producer;
    private readonly Lock _lock = new();
    private readonly List<string> _added = [], _ran = [], _finished = [], _other = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private TimeSpan _lastFinished, _longestPause;
    private int _restarts;

    /// <summary>Starts a worker at each port, and the producer at the first.</summary>
    public JobQueue(QueueLibrary library, string name, IReadOnlyList<int> ports)
    {
        _library = library;
        _name = name;
        _ports = ports;
        _workers = [.. ports.Select(port => Start("worker", port))];
        _producer = Start("producer", ports[0]);
    }

    public int Finished
    {
        get
        {
            lock (_lock) return _finished.Count;
        }
    }

    /// <summary>Waits until this many jobs are finished. Fails if the queue makes no progress.</summary>
    public async Task UntilFinished(int jobs)
    {
        for (int before; (before = Finished) < jobs;)
        {
            await Waiting.Until(
                async () =>
                {
                    Assert.False(_producer.HasExited, $"the {_library.Name} producer has exited");
                    await RestartWorkers();
                    return Finished > before;
                },
                $"{_library.Name} finishes another job");
        }
    }

    /// <summary>Stops the producer, and checks every job that the library has accepted.</summary>
    public async Task Verify()
    {
        var closed = _producer.Close();
        await Waiting.Until(
            async () =>
            {
                await RestartWorkers();
                return closed.IsCompleted;
            },
            $"the {_library.Name} producer exits");
        var errors = await CountTransientErrors();
        Assert.True(await closed == 0 || errors > 0, $"the {_library.Name} producer has failed");
        StopAll();
        Assert.DoesNotContain(_other, line => line.StartsWith("wrong ", StringComparison.Ordinal));
        Assert.Empty(_finished.Except(_ran));
        Assert.InRange(_added.Except(_finished).Count(), 0, errors);
        if (!_library.MayRepeat) Assert.InRange(_ran.Count - _ran.Distinct().Count(), 0, errors);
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

    private async Task RestartWorkers()
    {
        for (var i = 0; i < _workers.Count; i++)
        {
            if (!_workers[i].HasExited) continue;
            Assert.True(++_restarts <= await CountTransientErrors(), $"a {_library.Name} worker has exited");
            _workers[i].Dispose();
            _workers[i] = Start("worker", _ports[i]);
        }
    }

    private async Task<int> CountTransientErrors()
    {
        var errors = 0;
        foreach (var port in _ports)
        {
            using var node = await RespClient.Connect(port);
            errors += Regex.Matches((await node.Ask("INFO", "errorstats")).Text!, @"errorstat_(\w+):count=(\d+)")
                .Where(line => TransientErrors.Includes(line.Groups[1].Value))
                .Sum(line => int.Parse(line.Groups[2].Value, provider: null));
        }
        return errors;
    }

    /// <summary>Kills the processes, and reads the rest of their output.</summary>
    private void StopAll()
    {
        foreach (var process in _workers.Append(_producer)) process.Dispose();
    }

    private ChildProcess Start(string role, int port) => new([.. _library.Command, role, $"{port}", _name], Record);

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

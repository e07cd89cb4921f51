using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace KvStore.Hosting.Tests;

/// <summary>The log of several hosts. Thread-safe.</summary>
public sealed class CapturedLog
{
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly Stopwatch _time = Stopwatch.StartNew();
    private readonly NodeLog _ofTest = NodeLog.Current;

    public ILoggerProvider For(int port) => new LineLogger(entry =>
    {
        var line = $"{_time.Elapsed.TotalSeconds:0.0} {port} {entry}";
        _lines.Enqueue(line);
        _ofTest.Add(line);
    });

    public bool Has(string text) => _lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    public int Count(string text) => _lines.Count(line => line.Contains(text, StringComparison.Ordinal));

    public override string ToString() => string.Join('\n', _lines);
}

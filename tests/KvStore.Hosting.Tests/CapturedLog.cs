using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace KvStore.Hosting.Tests;

/// <summary>The log of several hosts. Thread-safe.</summary>
public sealed class CapturedLog
{
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly Stopwatch _time = Stopwatch.StartNew();

    public ILoggerProvider For(int port) => new Writer(this, port);

    public bool Has(string text) => _lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    public override string ToString() => string.Join('\n', _lines);

    private sealed class Writer(CapturedLog log, int port) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log._lines.Enqueue(
                $"{log._time.Elapsed.TotalSeconds:0.0} {port} {logLevel}: {formatter(state, exception)} {exception}");

        public void Dispose()
        {
            // The log outlives the host.
        }
    }
}

using Microsoft.Extensions.Logging;

namespace KvStore.TestSupport.InProcess;

/// <summary>Passes each entry of a host's log to a callback, as one line.</summary>
internal sealed class LineLogger(Action<string> write) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        write($"{logLevel}: {formatter(state, exception)} {exception}");

    public void Dispose()
    {
        // The log outlives the host.
    }
}

using System.Collections.Concurrent;
using Akka.Event;
using KvStore.Node.Maintenance;

namespace KvStore.Node;

/// <summary>
/// Reduces Akka.NET's logging about failed connections and the partition timers' shards. Akka.NET logs three lines a second for
/// each node that is down, and reports every closed connection as an error. This filter logs each failure once in ten minutes.
/// The store logs reachability changes itself, and nothing depends on the timers. Thread-safe.
/// </summary>
internal sealed class AkkaLogFilter : LogFilterBase
{
    private const string TimerShards = $"/system/sharding/{PartitionSharding.TypeName}";
    private const string EndOfConnection = "Akka.Remote.EndpointDisassociatedException"; // internal there
    private const int MaxRemembered = 1000;
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, LogEvent> _logged = new();

    public override LogFilterType FilterType => LogFilterType.Content;

    public override LogFilterDecision ShouldKeepMessage(LogEvent content, string? expandedMessage = null)
    {
        ArgumentNullException.ThrowIfNull(content);
        return ShouldLog(content) ? LogFilterDecision.Keep : LogFilterDecision.Drop;
    }

    private bool ShouldLog(LogEvent content)
    {
        var source = content.LogSource;
        var level = content.LogLevel();
        if (source.Contains(TimerShards, StringComparison.Ordinal))
            return level == LogLevel.ErrorLevel && IsFirstInInterval(content, TextOf(content));
        var isEndpoint = source.Contains("/system/endpointManager", StringComparison.Ordinal);
        if (!isEndpoint && !source.StartsWith("remoting", StringComparison.Ordinal)) return true;
        var text = TextOf(content);
        if (content.Cause?.GetType().FullName == EndOfConnection || text.Contains(EndOfConnection, StringComparison.Ordinal))
            return false;
        return level < LogLevel.WarningLevel ? !isEndpoint : IsFirstInInterval(content, text);
    }

    private static string TextOf(LogEvent content) => content.Message?.ToString() ?? "";

    /// <summary>Returns whether the text was not logged recently. Every logger gets the same result for the same event.</summary>
    private bool IsFirstInInterval(LogEvent content, string text)
    {
        if (_logged.Count >= MaxRemembered) _logged.Clear();
        var last = _logged.AddOrUpdate(
            text, content, (_, before) => content.Timestamp - before.Timestamp < RepeatInterval ? before : content);
        return ReferenceEquals(last, content);
    }
}

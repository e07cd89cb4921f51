using System.Collections.Concurrent;
using System.Text;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Monitoring;

namespace KvStore.Redis.Server.Statistics;

/// <summary>
/// The counters behind INFO, the slow log and the monitors, for all Redis connections of a node. Thread-safe.
/// <para>Invariant: its size is bounded, regardless of the command names and error codes that clients produce.</para>
/// </summary>
internal sealed class RespStatistics(ListenerRuntime? runtime = null)
{
    /// <summary>A script can return any error code. Codes beyond these limits count only in the total.</summary>
    internal const int MaxErrorCodes = 128, MaxErrorCodeLength = 64;

    private readonly ConcurrentDictionary<(string Command, string? Subcommand), CommandStatistics> _commands = new();
    private readonly Dictionary<string, long> _errors = [];
    private readonly Lock _errorLock = new();
    private readonly ListenerRuntime _runtime = runtime ?? ListenerRuntime.Machine;
    private long _errorReplies;
    private long _reads;
    private long _writes;
    private long _pushOverflows;

    internal SlowLog SlowLog { get; } = new();

    internal Monitors Monitors { get; } = new();

    internal RateCounter Replies { get; } = new();

    internal RateCounter InputBytes { get; } = new();

    internal RateCounter OutputBytes { get; } = new();

    internal long Reads => Volatile.Read(ref _reads);

    internal long Writes => Volatile.Read(ref _writes);

    internal long ErrorReplies => Volatile.Read(ref _errorReplies);

    /// <summary>The number of connections that were closed because of their unsent pushes.</summary>
    internal long PushOverflows => Volatile.Read(ref _pushOverflows);

    internal IEnumerable<CommandStatistics> Commands => _commands.Values.OrderBy(command => command.Name, StringComparer.Ordinal);

    internal List<KeyValuePair<string, long>> Errors()
    {
        lock (_errorLock) return [.. _errors.OrderBy(error => error.Key, StringComparer.Ordinal)];
    }

    internal CommandStatistics Of(CommandMetadata command, IReadOnlyList<ReadOnlyMemory<byte>> arguments) => _commands.GetOrAdd(
        (command.Name, arguments.Count == 0 ? null : SubcommandOf(command, arguments[0].Span)),
        static key => new CommandStatistics(
            (key.Subcommand is null ? key.Command : $"{key.Command}|{key.Subcommand}").ToLowerInvariant()));

    internal void RecordPushOverflow() => Interlocked.Increment(ref _pushOverflows);

    internal void RecordRead(long bytes)
    {
        Interlocked.Increment(ref _reads);
        InputBytes.Add(bytes, _runtime.CoarseMilliseconds);
    }

    internal void RecordWrite(long bytes)
    {
        Interlocked.Increment(ref _writes);
        OutputBytes.Add(bytes, _runtime.CoarseMilliseconds);
    }

    internal void CountReplies(int count) => Replies.Add(count, _runtime.CoarseMilliseconds);

    /// <param name="command">Null for an unknown command.</param>
    /// <param name="duration">Null if the command was rejected before it ran.</param>
    /// <param name="errorCode">Null unless the reply is an error.</param>
    internal void RecordReply(CommandStatistics? command, TimeSpan? duration, string? errorCode)
    {
        if (duration is { } elapsed) command?.RecordCall(elapsed, failed: errorCode is not null);
        else command?.RecordRejection();
        if (errorCode is not null) RecordError(errorCode);
    }

    private static string? SubcommandOf(CommandMetadata command, ReadOnlySpan<byte> argument)
    {
        foreach (var subcommand in command.Subcommands)
        {
            if (Ascii.EqualsIgnoreCase(argument, subcommand.Name)) return subcommand.Name;
        }
        return null;
    }

    private void RecordError(string code)
    {
        Interlocked.Increment(ref _errorReplies);
        // The code becomes part of a field name in INFO.
        if (code.Length is 0 or > MaxErrorCodeLength || !code.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')) return;
        lock (_errorLock)
        {
            if (_errors.TryGetValue(code, out var count) || _errors.Count < MaxErrorCodes) _errors[code] = count + 1;
        }
    }
}

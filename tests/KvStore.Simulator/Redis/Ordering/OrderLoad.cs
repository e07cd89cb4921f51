namespace KvStore.Simulator.Redis.Ordering;

/// <summary>
/// Pipelines of reads, writes and transactions on a few shared keys, for <see cref="OrderChecker"/>. The connections may run on
/// different threads.
/// </summary>
/// <param name="connections">They are numbered from 0.</param>
/// <param name="next">Returns a random number below a bound.</param>
internal sealed class OrderLoad(IReadOnlyList<RecordedConnection> connections, Func<int, int> next)
{
    /// <summary>After this many writes the load moves on to new keys, so that reads stay short.</summary>
    private const int WritesPerGeneration = 200;

    /// <summary>The number of lists, of appended strings, and of each connection's overwritten strings.</summary>
    private const int KeysOfKind = 2;

    private readonly Lock _lock = new();
    private readonly SortedSet<string> _finalReads = new(StringComparer.Ordinal);
    private int _writes;

    /// <summary>The maximum number of calls in a pipeline.</summary>
    public int MaxDepth { get; init; } = 8;

    /// <summary>Whether MSET and MGET are sent.</summary>
    public bool HasCommandsOnSeveralKeys { get; init; } = true;

    private int Generation => _writes / WritesPerGeneration;

    /// <summary>Sends a number of pipelines on each connection, reads all written keys, and returns the history.</summary>
    public async Task<List<PipelinedCall>> Run(int pipelines)
    {
        var histories = await Task.WhenAll(connections.Select(connection => Run(connection, pipelines)));
        List<PipelinedCall> history = [.. histories.SelectMany(calls => calls)];

        // With two passes, each key is read after each other one, which exposes a half of an unanswered transaction.
        foreach (var read in _finalReads.Concat(_finalReads)) history.AddRange(await connections[0].Send([[read]]));
        return history;
    }

    private async Task<List<PipelinedCall>> Run(RecordedConnection connection, int pipelines)
    {
        var calls = new List<PipelinedCall>();
        for (var sent = 0; sent < pipelines; sent++) calls.AddRange(await connection.Send(NextPipeline(connection.Number)));
        return calls;
    }

    private List<string[]> NextPipeline(int connection)
    {
        lock (_lock) return [.. Enumerable.Range(0, 1 + next(MaxDepth)).Select(_ => NextCall(connection))];
    }

    private string[] NextCall(int connection)
    {
        var isTransaction = next(8) == 0;
        return isTransaction ? [NextCommand(connection), NextCommand(connection)] : [NextCommand(connection)];
    }

    private string NextCommand(int connection)
    {
        var index = next(KeysOfKind);
        var list = $"list{Generation}.{index}";
        var text = $"text{Generation}.{index}";
        var own = OverwrittenKey(connection, index);
        var ownOther = OverwrittenKey(connection, 1 - index);
        var writer = next(connections.Count);
        return next(HasCommandsOnSeveralKeys ? 8 : 6) switch
        {
            0 => $"RPUSH {list} {NextValue(readBy: $"LRANGE {list} 0 -1")}",
            1 => $"LRANGE {list} 0 -1",
            2 => $"APPEND {text} {NextValue(readBy: $"GET {text}")}{KeyHistory.Separator}",
            3 => $"GET {text}",
            4 => $"SET {own} {NextValue(readBy: $"GET {own}")}",
            5 => $"GET {OverwrittenKey(writer, index)}",
            6 => $"MSET {own} {NextValue(readBy: $"GET {own}")} {ownOther} {NextValue(readBy: $"GET {ownOther}")}",
            _ => $"MGET {OverwrittenKey(writer, index)} {OverwrittenKey(writer, 1 - index)} {text}",
        };
    }

    private static string OverwrittenKey(int connection, int index) => $"own{connection}.{index}";

    private int NextValue(string readBy)
    {
        _finalReads.Add(readBy);
        return ++_writes;
    }
}

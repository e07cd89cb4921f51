using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis.Ordering;

/// <summary>
/// Tries every order of a short history that respects its connections and real time, until one gives the replies of a
/// <see cref="StringModel"/>. Unlike <see cref="OrderChecker"/>, it handles deletes, counts, and several writers of one key.
/// </summary>
internal sealed class SerialSearch
{
    private readonly PipelinedCall[][] _connections;
    private readonly int[] _positions;
    private readonly HashSet<string> _deadEnds = [];

    private SerialSearch(IEnumerable<PipelinedCall> calls)
    {
        _connections =
            [.. calls.GroupBy(call => call.Connection).Select(connection => connection.OrderBy(call => call.Position).ToArray())];
        _positions = new int[_connections.Length];
    }

    /// <summary>Returns a description of the violation, or null. The keys must not exist before the first call.</summary>
    /// <exception cref="ArgumentException">A call has an unknown outcome.</exception>
    public static string? Check(IReadOnlyList<PipelinedCall> history)
    {
        if (history.FirstOrDefault(call => call.Result == RequestResult.Unknown) is { } unknown)
            throw new ArgumentException($"The search needs the outcome of {unknown}.");
        var search = new SerialSearch(history.Where(call => call.Result == RequestResult.Done));
        if (search.CanFinish(StringModel.Empty)) return null;
        return $"no serial order: one server cannot give these replies{string.Concat(history.Select(call => $"\n  {call}"))}";
    }

    private bool CanFinish(StringModel state)
    {
        var unfinished = Enumerable.Range(0, _connections.Length).Where(i => _positions[i] < _connections[i].Length).ToList();
        if (unfinished.Count == 0) return true;
        if (!_deadEnds.Add($"{string.Join(' ', _positions)} {state}")) return false;

        // A call cannot be next if another remaining one had its reply before it was sent.
        var firstReply = unfinished.Min(connection => NextOf(connection).Replied);
        return unfinished.Exists(connection => NextOf(connection).Sent <= firstReply && CanContinueWith(connection, state));
    }

    private bool CanContinueWith(int connection, StringModel state)
    {
        var call = NextOf(connection);
        var (after, reply) = state.Run(call.Commands);
        if ($"{reply}" != $"{call.Reply}") return false;
        _positions[connection]++;
        var canFinish = CanFinish(after);
        _positions[connection]--;
        return canFinish;
    }

    private PipelinedCall NextOf(int connection) => _connections[connection][_positions[connection]];
}

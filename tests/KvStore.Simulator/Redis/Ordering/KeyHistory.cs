using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis.Ordering;

/// <summary>
/// The reads and writes of one key. Every written value is unique, so a read shows which writes it has seen. A key either grows
/// by RPUSH or APPEND, or is overwritten by one connection.
/// </summary>
internal sealed class KeyHistory(string key)
{
    /// <summary>Ends each appended value, so that a string can be split into them.</summary>
    public const char Separator = ',';

    private readonly Dictionary<string, Write> _writes = [];
    private readonly List<Read> _reads = [];
    private bool _isOverwritten;

    /// <summary>The calls whose writes a read has returned.</summary>
    public IEnumerable<PipelinedCall> Seen =>
        from read in _reads
        from value in read.Values
        where _writes.ContainsKey(value)
        select _writes[value].Call;

    private Read? LongestRead => _reads.MaxBy(read => read.Values.Length);

    /// <summary>Divides a history by keys.</summary>
    public static List<KeyHistory> Of(IEnumerable<PipelinedCall> calls)
    {
        var keys = new SortedDictionary<string, KeyHistory>(StringComparer.Ordinal);
        foreach (var call in calls)
        {
            for (var i = 0; i < call.Commands.Count; i++) Add(call, call.Commands[i].Split(' '), call.ReplyTo(i), HistoryOf);
        }
        return [.. keys.Values];

        KeyHistory HistoryOf(string name)
        {
            if (!keys.ContainsKey(name)) keys.Add(name, new KeyHistory(name));
            return keys[name];
        }
    }

    /// <summary>Returns the replies that no order of the calls can explain.</summary>
    public IEnumerable<string> Contradictions()
    {
        List<string> impossible = [.. _reads.SelectMany(ImpossibleValues)];
        if (impossible.Count > 0 || _isOverwritten) return impossible;
        return [.. DivergingReads(), .. WrongLengths()];
    }

    /// <summary>Adds the dependencies of a key that has no contradictions.</summary>
    /// <param name="graph">Receives them.</param>
    /// <param name="effective">The calls that have certainly taken effect.</param>
    /// <param name="ordered">Those among them that had to keep the order of their connection.</param>
    public void AddDependencies(DependencyGraph graph, IReadOnlySet<PipelinedCall> effective, IReadOnlySet<PipelinedCall> ordered)
    {
        foreach (var read in _reads.Where(read => read.Values.Length > 0))
            graph.Add(_writes[read.Values[^1]].Call, read.Call, Dependency.WriteRead);
        if (_isOverwritten) AddOverwrites(graph, effective, ordered);
        else AddAppends(graph, effective);
    }

    private static void Add(PipelinedCall call, string[] words, RedisReply? reply, Func<string, KeyHistory> historyOf)
    {
        switch (words)
        {
            case ["RPUSH", var list, var value]:
                historyOf(list)._writes.Add(value, new Write(call, Size: 1, reply));
                break;
            case ["APPEND", var text, var value]:
                historyOf(text)._writes.Add(value.TrimEnd(Separator), new Write(call, value.Length, reply));
                break;
            case ["SET" or "MSET", .. var pairs]:
                foreach (var pair in pairs.Chunk(2)) historyOf(pair[0]).AddOverwrite(call, pair[1]);
                break;
            case ["GET", _] or ["LRANGE", _, "0", "-1"]:
                historyOf(words[1]).AddRead(call, reply);
                break;
            case ["MGET", .. var names]:
                for (var i = 0; i < names.Length; i++) historyOf(names[i]).AddRead(call, reply?.Items![i]);
                break;
            default:
                throw new ArgumentException($"The checker cannot order the command {string.Join(' ', words)}.");
        }
    }

    private void AddOverwrite(PipelinedCall call, string value)
    {
        // Reads do not show the order of overwrites, so only their connection can define it.
        if (_writes.Count > 0 && _writes.Values.First().Call.Connection != call.Connection)
            throw new ArgumentException($"Two connections overwrite {key}. Use {nameof(SerialSearch)} for such a history.");
        _isOverwritten = true;
        _writes.Add(value, new Write(call, Size: 0, Reply: null));
    }

    private void AddRead(PipelinedCall call, RedisReply? reply)
    {
        if (reply is null) return;
        var values = reply.Texts.SelectMany(text => text.Split(Separator, StringSplitOptions.RemoveEmptyEntries));
        _reads.Add(new Read(call, [.. values]));
    }

    private IEnumerable<string> ImpossibleValues(Read read)
    {
        var seen = new HashSet<string>();
        foreach (var value in read.Values)
        {
            if (!_writes.TryGetValue(value, out var write))
                yield return $"invented value: nobody wrote {value} to {key}\n  {read.Call}";
            else if (write.Call.Result == RequestResult.NotDone)
                yield return $"refused write: {key} has {value}\n  {write.Call}\n  {read.Call}";
            else if (!seen.Add(value))
                yield return $"repeated write: {key} has {value} twice\n  {read.Call}";
        }
    }

    private IEnumerable<string> DivergingReads()
    {
        var longest = LongestRead;
        return from read in _reads
               where !longest!.Values.AsSpan().StartsWith(read.Values)
               select $"diverging reads: {key} has had two orders\n  {read.Call}\n  {longest!.Call}";
    }

    /// <summary>RPUSH and APPEND return the key's new length.</summary>
    private IEnumerable<string> WrongLengths()
    {
        var length = 0;
        foreach (var value in LongestRead?.Values ?? [])
        {
            var write = _writes[value];
            length += write.Size;
            if (write.Reply is not null && write.Reply.Text != $"{length}")
                yield return $"wrong length: {key} had the length {length} after {value}\n  {write.Call}";
        }
    }

    private void AddAppends(DependencyGraph graph, IReadOnlySet<PipelinedCall> effective)
    {
        var values = LongestRead?.Values ?? [];
        var appends = Array.ConvertAll(values, value => _writes[value].Call);
        var unseen = _writes.Keys.Except(values).Select(value => _writes[value].Call).Where(effective.Contains).ToArray();
        for (var count = 1; count <= appends.Length; count++)
        {
            foreach (var next in Following(count)) graph.Add(appends[count - 1], next, Dependency.WriteWrite);
        }
        foreach (var read in _reads)
        {
            foreach (var next in Following(read.Values.Length)) graph.Add(read.Call, next, Dependency.ReadWrite);
        }

        // A write that no read has seen follows all others. If a later read should have seen it, that closes a cycle.
        PipelinedCall[] Following(int count) => count < appends.Length ? [appends[count]] : unseen;
    }

    /// <summary>A write that is not ordered may take effect late, but never early.</summary>
    private void AddOverwrites(DependencyGraph graph, IReadOnlySet<PipelinedCall> effective, IReadOnlySet<PipelinedCall> ordered)
    {
        // The sort is stable, so the writes of one transaction keep their order.
        var values = _writes.Keys.Where(value => effective.Contains(_writes[value].Call))
            .OrderBy(value => _writes[value].Call.Position).ToList();
        var overwrites = values.ConvertAll(value => _writes[value].Call);
        var counts = values.Index().ToDictionary(entry => entry.Item, entry => entry.Index + 1);
        foreach (var read in _reads)
        {
            var count = read.Values.Length == 0 ? 0 : counts[read.Values[0]];
            var mayHaveReadLateWrite = count > 0 && !ordered.Contains(overwrites[count - 1]);
            if (mayHaveReadLateWrite) continue;
            foreach (var next in overwrites.Skip(count))
            {
                graph.Add(read.Call, next, Dependency.ReadWrite);
                if (ordered.Contains(next)) break;
            }
        }
    }

    /// <param name="Call">The writer.</param>
    /// <param name="Size">How much it adds to the key's length.</param>
    /// <param name="Reply">The new length, if the client has learned it.</param>
    private sealed record Write(PipelinedCall Call, int Size, RedisReply? Reply);

    private sealed record Read(PipelinedCall Call, string[] Values);
}

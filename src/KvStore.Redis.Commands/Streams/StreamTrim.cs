using KvStore.Core.Cells;

namespace KvStore.Redis.Commands.Streams;

/// <summary>The trimming options of XADD and XTRIM. Immutable once they are parsed.</summary>
internal sealed class StreamTrim
{
    /// <summary>An approximate trim removes whole blocks, of the size of a node of a Redis stream.</summary>
    public const int BlockEntries = 100;

    private const int BlockBytes = 4096;

    /// <summary>What an approximate trim without LIMIT removes at most.</summary>
    private const int DefaultEntries = 10_000, DefaultBytes = 4 * 1024 * 1024;

    private long? _maxLength, _limit;
    private StreamId? _minId;
    private string? _policy;
    private bool _isApproximate;

    private bool HasStrategy => _maxLength is not null || _minId is not null;

    /// <summary>Parses the option at an index, if it is one, and moves the index to its last argument.</summary>
    public bool TryParse(Arguments arguments, ref int index)
    {
        var option = arguments.Option(index);
        if (_policy is null && EntryRemoval.IsPolicy(option))
        {
            _policy = option;
            return true;
        }
        if (index + 1 == arguments.Count) return false;
        if (option == "LIMIT")
        {
            _limit = NonNegative(arguments, ++index, option);
            return true;
        }
        if (option is not ("MAXLEN" or "MINID")) return false;
        if (HasStrategy) throw new RefusedException("syntax error, MAXLEN and MINID options at the same time are not compatible");
        if (index + 2 < arguments.Count && (arguments.Is(index + 1, '~') || arguments.Is(index + 1, '=')))
            _isApproximate = arguments.Is(++index, '~');
        if (option == "MINID") _minId = arguments.Id(++index);
        else _maxLength = NonNegative(arguments, ++index, option);
        return true;
    }

    /// <summary>Checks the combination of options after the last one is parsed.</summary>
    public void Validate(bool needsStrategy, bool isReplicated)
    {
        // Redis sends its replicas the exact result of an approximate trim, and leaves the LIMIT in the command.
        if (isReplicated) _limit = null;
        if (_limit > 0 && !HasStrategy)
            throw new RefusedException("syntax error, LIMIT cannot be used without specifying a trimming strategy");
        if (needsStrategy && !HasStrategy)
            throw new RefusedException("syntax error, XTRIM must be called with a trimming strategy");
        if (_limit is not null && !_isApproximate)
            throw new RefusedException("syntax error, LIMIT cannot be used without the special ~ option");
    }

    /// <summary>Trims a stream, and returns the number of removed entries.</summary>
    public long Apply(StreamDraft stream)
    {
        var count = _minId is { } id ? stream.CountBelow(id) : _maxLength is { } most ? Math.Max(0, stream.Length - most) : 0;
        if (count > 0 && EntryRemoval.ConcernsGroups(_policy)) return RemoveEach(stream, count);
        if (_isApproximate && count > 0) count = Approximate(stream, count);
        stream.RemoveOldest(count);
        return count;
    }

    private static long NonNegative(Arguments arguments, int index, string option)
    {
        var value = arguments.Integer(index);
        return value >= 0 ? value : throw new RefusedException($"The {option} argument must be >= 0.");
    }

    /// <summary>As in Redis, <c>~</c> only limits the number here, and later entries go in place of those that stay.</summary>
    private long RemoveEach(StreamDraft stream, long excess)
    {
        var limit = _isApproximate ? _limit ?? DefaultEntries : 0;
        if (limit > 0 && limit < Math.Min(stream.Length, BlockEntries)) return 0;
        var removal = new EntryRemoval(stream, _policy);
        var removed = 0L;
        var bytes = 0L;
        foreach (var entry in stream.Between(StreamId.Zero, removal.Horizon))
        {
            if (entry.Id >= _minId || (_isApproximate && _limit is null && bytes >= DefaultBytes)) break;
            if (!removal.TryDetach(entry.Range, entry.Id)) continue;
            stream.Cells.Remove(entry.ToCell().Name);
            bytes += entry.Encoded.Length;
            if (++removed == excess || removed == limit) break;
        }
        return removed;
    }

    private long Approximate(StreamDraft stream, long excess)
    {
        var entryBytes = Math.Max(1, stream.Cells.Bytes / stream.Cells.Count - Cell.Overhead - CellNames.EntrySize);
        var limit = _limit ?? Math.Clamp(DefaultBytes / entryBytes, 1, DefaultEntries);
        var count = limit == 0 ? excess : Math.Min(excess, limit);
        return count == stream.Length ? count : count - count % Math.Clamp(BlockBytes / entryBytes, 1, BlockEntries);
    }
}

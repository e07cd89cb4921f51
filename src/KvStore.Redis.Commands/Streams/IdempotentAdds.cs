using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.Streams.CellNames;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// A stream's memory of recent additions with IDMP or IDMPAUTO, and its settings. Valid within one command.
/// <para>Invariants: (1) the three cells of an addition are written and removed together, and have no values, so they agree after
/// any merge; (2) an expired addition is hidden, and each new one removes several, so they cannot accumulate.</para>
/// </summary>
internal sealed class IdempotentAdds
{
    private const int FewExpired = 8;

    private readonly ObjectDraft _cells;
    private IdempotenceState _state;

    public IdempotentAdds(StreamDraft stream)
    {
        _cells = stream.Cells;
        _state = _cells.Find(IdempotenceState.CellName) is { } cell ? IdempotenceState.Of(cell) : IdempotenceState.Default;
    }

    /// <summary>The lowest ID that is still remembered.</summary>
    private StreamId Oldest => new((ulong)Math.Max(0, _cells.At.ExpiryTime - 1000 * _state.Seconds), 0);

    /// <summary>XCFGSET: <c>key [IDMP-DURATION seconds] [IDMP-MAXSIZE count]</c></summary>
    public static OnObject Configure(Arguments arguments) => cells =>
    {
        if (cells.Count == 0) throw StreamReplies.NoSuchKey();
        if (arguments.Count == 1) throw new RefusedException("At least one parameter must be specified");
        var seconds = default(long?);
        var size = default(long?);
        for (var i = 1; i < arguments.Count; i += 2)
        {
            if (i + 1 == arguments.Count) throw RefusedException.Syntax();
            var isSize = arguments.Either(i, "IDMP-MAXSIZE", "IDMP-DURATION");
            if (isSize) size = SettingAt(arguments, i, size, IdempotenceState.MaxSize, "entries");
            else seconds = SettingAt(arguments, i, seconds, IdempotenceState.MaxSeconds, "seconds");
        }
        var adds = new IdempotentAdds(new StreamDraft(cells));
        var changed = adds._state with { Seconds = seconds ?? adds._state.Seconds, Size = size ?? adds._state.Size };
        if (changed != adds._state) cells.Remove(new RankRange(cells.Seek([AddByNameKind]), cells.Count));
        adds.Write(changed);
        return Reply.Ok;
    };

    /// <summary>XIDMPRECORD: <c>key producer name id</c></summary>
    public static OnObjects Record(Arguments arguments)
    {
        var id = arguments.Id(3);
        if (arguments[1].IsEmpty) throw new RefusedException("producer ID must be non-empty");
        if (arguments[2].IsEmpty) throw new RefusedException("idempotent ID must be non-empty");
        var name = AddName.Of(arguments[1], arguments[2]);
        return drafts =>
        {
            var stream = new StreamDraft(drafts.Open(arguments[0], ObjectType.Stream));
            if (!stream.Exists) throw StreamReplies.NoSuchKey();
            if (stream.Find(id) is null) throw new RefusedException("No such message in stream");
            var adds = new IdempotentAdds(stream);
            if (adds.Find(name) is not { } known) adds.Remember(name, id);
            else if (known != id) throw new RefusedException("IID already exists for this producer with a different stream ID");
            return Reply.Ok;
        };
    }

    /// <summary>Returns the ID of an earlier addition and counts the duplicate, or returns null.</summary>
    public StreamId? Repeat(AddName name)
    {
        if (Find(name) is not { } id) return null;
        Write(_state with { Duplicates = _state.Duplicates + 1 });
        return id;
    }

    public void Forget(AddName name)
    {
        while (Find(name) is { } id) Forget(name, id);
    }

    public void Remember(AddName name, StreamId id)
    {
        const int Hash = AddName.HashSize;
        var expired = new RankRange(_cells.Seek([AddByTimeKind]), _cells.Seek([AddByTimeKind, .. Oldest.ToBytes()]));
        foreach (var old in _cells.Walk(expired).Take(FewExpired).Select(cell => cell.Name))
            Forget(new AddName(old[^(2 * Hash)..^Hash], old[^Hash..]), StreamId.Read(old.Span[1..]));
        var own = _cells.Under([AddByProducerKind, .. name.Producer.Span]);
        var surplus = own with { End = Math.Max(own.Start, own.End + 1 - _state.Size) };
        foreach (var old in _cells.Walk(surplus).Select(cell => cell.Name))
            Forget(name with { Message = old[^Hash..] }, StreamId.Read(old.Span[(1 + Hash)..]));
        foreach (var cell in CellsOf(name, id)) _cells.Put(cell);
        Write(_state with { Added = _state.Added + 1 });
    }

    /// <summary>Returns the fields of XINFO STREAM. Older clients reject them, so a stream has none until it uses IDMP.</summary>
    public (string, Reply)[] Describe()
    {
        if (!_cells.Has(IdempotenceState.CellName)) return [];
        var all = _cells.Under([AddByProducerKind]);
        var producers = 0L;
        for (var rank = all.Start; rank < all.End;)
        {
            var prefix = _cells.MemberAt(rank).Name.Span[..(1 + AddName.HashSize)];
            if (_cells.Between(prefix, Oldest, StreamId.Highest).Count > 0) producers++;
            rank = _cells.SeekPast(prefix);
        }
        return
        [
            ("idmp-duration", MemberReplies.Of(_state.Seconds)), ("idmp-maxsize", MemberReplies.Of(_state.Size)),
            ("pids-tracked", MemberReplies.Of(producers)),
            ("iids-tracked", MemberReplies.Of(_cells.Between([AddByTimeKind], Oldest, StreamId.Highest).Count)),
            ("iids-added", MemberReplies.Of(_state.Added)), ("iids-duplicates", MemberReplies.Of(_state.Duplicates)),
        ];
    }

    private static long SettingAt(Arguments arguments, int index, long? earlier, int most, string unit)
    {
        if (earlier is not null) throw new RefusedException($"{arguments.Option(index)} specified multiple times");
        var value = arguments.Integer(index + 1);
        return value >= 1 && value <= most
            ? value
            : throw new RefusedException($"{arguments.Option(index)} must be between 1 and {most} {unit}");
    }

    /// <summary>Returns the names of an addition's cells. The first is the one that <see cref="AdditionOf"/> decodes.</summary>
    public static byte[][] CellsOf(AddName name, StreamId id) =>
    [
        [AddByNameKind, .. name.Producer.Span, .. name.Message.Span, .. id.ToBytes()],
        [AddByProducerKind, .. name.Producer.Span, .. id.ToBytes(), .. name.Message.Span],
        [AddByTimeKind, .. id.ToBytes(), .. name.Producer.Span, .. name.Message.Span],
    ];

    public static (AddName Name, StreamId Id) AdditionOf(Member cell) =>
        (new AddName(cell.Name.Slice(1, AddName.HashSize), cell.Name.Slice(1 + AddName.HashSize, AddName.HashSize)), IdOf(cell));

    private StreamId? Find(AddName name)
    {
        var found = _cells.Between([AddByNameKind, .. name.Producer.Span, .. name.Message.Span], Oldest, StreamId.Highest);
        return found.Count == 0 ? null : IdOf(_cells.MemberAt(found.Start));
    }

    private void Forget(AddName name, StreamId id)
    {
        foreach (var cell in CellsOf(name, id)) _cells.Remove(cell);
    }

    private void Write(IdempotenceState state)
    {
        _state = state;
        _cells.Put(IdempotenceState.CellName, state.ToCell().Value);
    }
}

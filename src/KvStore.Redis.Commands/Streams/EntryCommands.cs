using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>The commands that add, remove and list the entries of a stream.</summary>
internal static class EntryCommands
{
    private const string NotAbove = "The ID specified in XADD is equal or smaller than the target stream top item";
    private const string Exhausted = "The stream has exhausted the last possible ID, unable to add more items";

    /// <summary><c>key [NOMKSTREAM] [IDMP options] [trimming options] *|milliseconds-*|id field value...</c></summary>
    public static OnObject Add(Arguments arguments) => Add(arguments, isReplicated: false);

    /// <param name="arguments">The arguments of XADD.</param>
    /// <param name="isReplicated">Whether a primary of Redis has already generated the ID, and found no earlier addition.</param>
    public static OnObject Add(Arguments arguments, bool isReplicated)
    {
        var (trim, creates, name, index) = OptionsOfAdd(arguments);
        var (given, hasSequence) = index < arguments.Count ? NewId(arguments, index) : default;
        if (name is not null && given is not null && !isReplicated)
            throw Refused("syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
        trim.Validate(needsStrategy: false, isReplicated);
        ReadOnlyMemory<byte>[] fields = [.. arguments.From(index + 1)];
        if (fields.Length == 0 || fields.Length % 2 != 0) throw arguments.WrongNumber();
        if (hasSequence && given == StreamId.Zero) throw Refused("The ID specified in XADD must be greater than 0-0");
        name = name?.For(fields);
        return cells =>
        {
            var stream = new StreamDraft(cells);
            if (!stream.Exists && !creates) return Reply.None;
            if (name is not null && isReplicated) new IdempotentAdds(stream).Forget(name);
            if (name is not null && new IdempotentAdds(stream).Repeat(name) is { } earlier) return StreamReplies.Of(earlier);
            if (stream.Header.LastId == StreamId.Highest) throw new RefusedException(Exhausted);
            var id = hasSequence ? given!.Value : Generate(stream.Header, given?.Milliseconds, cells.At);
            if (id <= stream.Header.LastId) throw new RefusedException(NotAbove);
            stream.Add(StreamEntry.Of(id, fields) with { Range = hasSequence ? IdRanges.Common : cells.At.IsolatedWriter });
            if (name is not null) new IdempotentAdds(stream).Remember(name, id);
            trim.Apply(stream);
            return StreamReplies.Of(id);
        };
    }

    public static OnObject Trim(Arguments arguments) => Trim(arguments, isReplicated: false);

    public static OnObject Trim(Arguments arguments, bool isReplicated)
    {
        var trim = new StreamTrim();
        for (var index = 1; index < arguments.Count; index++)
        {
            if (!trim.TryParse(arguments, ref index)) throw RefusedException.Syntax();
        }
        trim.Validate(needsStrategy: true, isReplicated);
        return cells => MemberReplies.Of(trim.Apply(new StreamDraft(cells)));
    }

    public static OnObject Delete(Arguments arguments) =>
        cells => MemberReplies.Of(cells.Count == 0 ? 0 : arguments.Ids(1).Count(new StreamDraft(cells).Delete));

    /// <summary><c>key start end [COUNT count]</c>, with the end first if it reads backwards.</summary>
    public static OnObject Range(Arguments arguments, bool backwards)
    {
        var first = arguments.Start(backwards ? 2 : 1);
        var last = arguments.End(backwards ? 1 : 2);
        var count = long.MaxValue;
        for (var i = 3; i < arguments.Count; i += 2)
            count = arguments.Option(i) == "COUNT" ? arguments.Integer(i + 1) : throw RefusedException.Syntax();
        return cells => count <= 0 && cells.Count > 0
            ? MemberReplies.NoList
            : StreamReplies.Of(new StreamDraft(cells).Between(first, last, backwards).AtMost(count));
    }

    /// <summary><c>key id [ENTRIESADDED count] [MAXDELETEDID id]</c></summary>
    public static OnObject SetId(Arguments arguments)
    {
        var id = arguments.Id(1);
        var added = default(long?);
        var deleted = StreamId.Zero;
        for (var i = 2; i < arguments.Count; i += 2)
        {
            if (arguments.Either(i, "ENTRIESADDED", "MAXDELETEDID"))
            {
                added = arguments.Integer(i + 1);
                if (added < 0) throw Refused("entries_added must be positive");
            }
            else
            {
                deleted = arguments.Id(i + 1);
                if (deleted > id) throw Smaller("ID", "the provided max_deleted_entry_id");
            }
        }
        return cells =>
        {
            var stream = new StreamDraft(cells);
            if (!stream.Exists) throw StreamReplies.NoSuchKey();
            if (id < stream.Header.MaxDeletedId) throw Smaller("ID", "current max_deleted_entry_id");
            if (id < stream.Last?.Id) throw Smaller("ID", "the target stream top item");
            if (added < stream.Length) throw Smaller("entries_added", "the target stream length");
            var header = added is { } count ? stream.Header.WithEntriesAdded(count) : stream.Header;
            stream.Write(header with { LastId = id, MaxDeletedId = deleted == StreamId.Zero ? header.MaxDeletedId : deleted });
            return Reply.Ok;
        };

        static RefusedException Smaller(string what, string than) =>
            Refused($"The {what} specified in XSETID is smaller than {than}");
    }

    private static RefusedException Refused(string text) => new(text);

    private static (StreamTrim Trim, bool Creates, AddName? Name, int IdIndex) OptionsOfAdd(Arguments arguments)
    {
        var trim = new StreamTrim();
        var creates = true;
        var index = 1;
        var name = default(AddName);
        for (; index < arguments.Count && !arguments.Is(index, '*'); index++)
        {
            if (arguments.Option(index) == "NOMKSTREAM") creates = false;
            else if (AddName.Parse(arguments, ref index, isRepeated: name is not null) is { } parsed) name = parsed;
            else if (!trim.TryParse(arguments, ref index)) break;
        }
        return (trim, creates, name, index);
    }

    private static (StreamId? Given, bool HasSequence) NewId(Arguments arguments, int index)
    {
        if (arguments.Is(index, '*')) return (null, false);
        return arguments[index].Span is [.. var time, (byte)'-', (byte)'*'] && !time.Contains((byte)'-')
            ? (StreamId.Parse(time) ?? throw StreamArguments.InvalidId(), false)
            : (arguments.Id(index), true);
    }

    private static StreamId Generate(StreamHeader header, ulong? milliseconds, CommandContext at)
    {
        if (milliseconds is not { } time) return IdRanges.NextFrom(header, at.Now, at.IsolatedWriter) ?? throw Refused(Exhausted);
        return IdRanges.Next(header, time, at.IsolatedWriter) ?? throw Refused(
            IdRanges.Next(header, time, IdRanges.Common) is null
                ? NotAbove
                : "no sequence number for this time is safe while a majority of the key's primaries is unreachable; "
                    + "nothing was changed. Use * or a later time.");
    }
}

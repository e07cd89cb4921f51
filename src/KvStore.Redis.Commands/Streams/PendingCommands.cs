using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>The commands that acknowledge, list and claim a group's pending entries: <c>key group ...</c></summary>
internal static class PendingCommands
{
    /// <summary>XAUTOCLAIM examines this many pending entries for each one that it may claim.</summary>
    private const int AttemptsPerClaim = 10;

    public static OnObject Acknowledge(Arguments arguments) => cells => MemberReplies.Of(
        ConsumerGroup.Find(new StreamDraft(cells), arguments[1]) is { } group ? arguments.Ids(2).Count(group.Acknowledge) : 0);

    /// <summary><c>key group [[IDLE milliseconds] start end count [consumer]]</c></summary>
    public static OnObject List(Arguments arguments)
    {
        if (arguments.Count == 2) return cells => Summary(GroupOf(cells, arguments));
        if (arguments.Count is < 5 or > 8) throw RefusedException.Syntax();
        var (minIdle, at) = arguments.Option(2) == "IDLE" ? (arguments.Integer(3), 4) : (0, 2);
        var count = arguments.Integer(at + 2);
        var first = arguments.Start(at);
        var last = arguments.End(at + 1);
        return cells =>
        {
            var group = GroupOf(cells, arguments);
            var pending = count <= 0 ? []
                : arguments.Count > at + 3 ? group.PendingOf(arguments[at + 3], first, last)
                : group.Pending(first, last);
            return StreamReplies.List(
                pending.Where(entry => entry.IsIdleFor(minIdle, group.Now)).AtMost(count).Select(entry => new Reply.List(
                    [
                        StreamReplies.Of(entry.Id), new Reply.Bytes(entry.Consumer),
                        MemberReplies.Of(entry.IsReleased ? -1 : entry.IdleAt(group.Now)), MemberReplies.Of(entry.Deliveries),
                    ])));
        };
    }

    /// <summary>
    /// <c>key group consumer min-idle id... [options]</c>. As in Redis, the arguments are parsed only if the group exists.
    /// </summary>
    public static OnObject Claim(Arguments arguments) => cells =>
    {
        var group = GroupOf(cells, arguments);
        var minIdle = arguments.Integer(3, "Invalid min-idle-time argument for XCLAIM");
        var ids = arguments.From(4).Select(text => StreamId.Parse(text.Span)).TakeWhile(id => id is not null).ToList();
        var claim = OptionsOf(arguments, 4 + ids.Count, new ClaimOptions(arguments[2], minIdle, group.Now));
        var claimed = StreamReplies.List(ids.Select(id => TryClaim(group, id!.Value, claim, out _)).OfType<Reply>());
        var moved = claim.LastId > group.Position.LastId ? GroupPosition.At(claim.LastId, group.Position.EntriesRead) : null;
        group.Touch(claim.Consumer, isActive: claimed.Items.Count > 0, moved);
        return claimed;
    };

    /// <summary><c>key group consumer min-idle start [COUNT count] [JUSTID]</c></summary>
    public static OnObject AutoClaim(Arguments arguments)
    {
        const string InvalidCount = "COUNT must be > 0";
        var minIdle = arguments.Integer(3, "Invalid min-idle-time argument for XAUTOCLAIM");
        var first = arguments.Start(4);
        var count = 100L;
        var justId = false;
        for (var i = 5; i < arguments.Count; i++)
        {
            if (arguments.Either(i, "JUSTID", "COUNT")) justId = true;
            else if ((count = arguments.AtLeast(++i, 1, InvalidCount)) > long.MaxValue / StreamId.Size)
                throw new RefusedException(InvalidCount);
        }
        return cells => AutoClaim(
            GroupOf(cells, arguments), first, count, new ClaimOptions(arguments[2], minIdle, cells.At.Now) { JustId = justId });
    }

    /// <summary><c>key group SILENT|FAIL|FATAL IDS count id... [RETRYCOUNT count] [FORCE]</c></summary>
    public static OnObject Release(Arguments arguments) => cells =>
    {
        var group = GroupOf(cells, arguments);
        var mode = arguments.Option(2);
        var released = 0;
        if (mode is not ("SILENT" or "FAIL" or "FATAL")) throw new RefusedException("mode must be SILENT, FAIL, or FATAL");
        var (ids, deliveries, isForced) = ReleaseOptionsOf(arguments);
        foreach (var id in ids)
        {
            var pending = group.FindPending(id);
            if (pending is null && !(isForced && group.Stream.Find(id) is not null)) continue;
            var before = pending?.Deliveries ?? 0;
            group.Release(
                id, deliveries ?? mode switch { "FATAL" => long.MaxValue, "SILENT" when before > 0 => before - 1, _ => before });
            released++;
        }
        return MemberReplies.Of(released);
    };

    private static (StreamId[] Ids, long? Deliveries, bool IsForced) ReleaseOptionsOf(Arguments arguments)
    {
        var first = 0;
        var count = 0L;
        var deliveries = default(long?);
        var isForced = false;
        for (var i = 3; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            if (option == "FORCE") isForced = true;
            else if (option is not ("IDS" or "RETRYCOUNT") || i + 1 == arguments.Count)
                throw new RefusedException($"Unrecognized XNACK option '{StreamArguments.Quote(arguments[i])}'");
            else if (option == "IDS")
            {
                first = i + 2;
                count = arguments.AtLeast(i + 1, 1, "numids must be a positive integer");
                if (count > int.MaxValue) throw new RefusedException("numids must be a positive integer");
                if (count > arguments.Count - first) throw new RefusedException("number of IDs doesn't match numids");
                i += 1 + (int)count;
            }
            else if ((deliveries = arguments.Integer(++i)) < 0)
                throw new RefusedException("Invalid RETRYCOUNT value, must be >= 0");
        }
        if (count == 0) throw new RefusedException("syntax error, expected IDS keyword");
        return (arguments.Ids(first, (int)count), deliveries, isForced);
    }

    private static Reply.List AutoClaim(ConsumerGroup group, StreamId first, long count, ClaimOptions claim)
    {
        var deleted = new List<StreamId>();
        var cursor = StreamId.Zero;
        var claimed = StreamReplies.List(Scan());
        if (claimed.Items.Count > 0) group.Touch(claim.Consumer, isActive: true);
        else group.MarkSeen(claim.Consumer);
        return StreamReplies.List([StreamReplies.Of(cursor), claimed, StreamReplies.List(deleted.Select(StreamReplies.Of))]);

        IEnumerable<Reply> Scan()
        {
            var attempts = count * AttemptsPerClaim;
            var left = count;
            foreach (var id in group.Pending(first, StreamId.Highest).Select(entry => entry.Id).Distinct())
            {
                if (attempts-- == 0 || left == 0)
                {
                    cursor = id;
                    yield break;
                }
                var reply = TryClaim(group, id, claim, out var isDeleted);
                if (isDeleted) deleted.Add(id);
                if (isDeleted || reply is not null) left--;
                if (reply is not null) yield return reply;
            }
        }
    }

    /// <summary>Returns the reply for a claimed entry, or null. An entry that was deleted stops being pending.</summary>
    private static Reply? TryClaim(ConsumerGroup group, StreamId id, ClaimOptions claim, out bool isDeleted)
    {
        isDeleted = false;
        if (group.Stream.Find(id) is not { } entry)
        {
            isDeleted = group.Acknowledge(id);
            return null;
        }
        var pending = group.FindPending(id);
        if (pending is { } known ? !known.IsIdleFor(claim.MinIdle, group.Now) : !claim.Force) return null;
        var deliveries = claim.Deliveries >= 0
            ? claim.Deliveries
            : claim.JustId ? pending?.Deliveries ?? 1 : pending?.NextDeliveries ?? 2;
        var time = claim.DeliveredAt >= 0 && claim.DeliveredAt <= group.Now ? claim.DeliveredAt : group.Now;
        // An empty name with the time 0 would mark the entry as released.
        if (claim.Consumer.IsEmpty && time == 0) time = 1;
        group.Assign(new PendingEntry(id, claim.Consumer, time, deliveries));
        return claim.JustId ? StreamReplies.Of(id) : StreamReplies.Of(entry);
    }

    private static ClaimOptions OptionsOf(Arguments arguments, int from, ClaimOptions claim)
    {
        var now = claim.DeliveredAt;
        for (var i = from; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            var hasValue = i + 1 < arguments.Count;
            var invalid = $"Invalid {option} option argument for XCLAIM";
            claim = option switch
            {
                "FORCE" => claim with { Force = true },
                "JUSTID" => claim with { JustId = true },
                "IDLE" when hasValue => claim with { DeliveredAt = unchecked(now - arguments.Integer(++i, invalid)) },
                "TIME" when hasValue => claim with { DeliveredAt = arguments.Integer(++i, invalid) },
                "RETRYCOUNT" when hasValue => claim with { Deliveries = arguments.Integer(++i, invalid) },
                "LASTID" when hasValue => claim with { LastId = arguments.Id(++i) },
                _ => throw new RefusedException($"Unrecognized XCLAIM option '{StreamArguments.Quote(arguments[i])}'"),
            };
        }
        return claim;
    }

    private static Reply.List Summary(ConsumerGroup group)
    {
        if (group.PendingCount == 0) return new Reply.List([Reply.Zero, Reply.None, Reply.None, MemberReplies.NoList]);
        var owners = group.Consumers.Select(consumer => (consumer.Name, Count: group.PendingCountOf(consumer.Name)))
            .Where(owner => owner.Count > 0)
            .Select(owner =>
                new Reply.List([new Reply.Bytes(owner.Name), new Reply.Bytes(ArgumentParser.OfInteger(owner.Count))]));
        return new Reply.List([MemberReplies.Of(group.PendingCount), End(false), End(true), StreamReplies.List(owners)]);

        Reply End(bool isLast) => StreamReplies.Of(group.Pending(StreamId.Zero, StreamId.Highest, isLast).First().Id);
    }

    private static ConsumerGroup GroupOf(ObjectDraft cells, Arguments arguments) =>
        ConsumerGroup.Find(new StreamDraft(cells), arguments[1]) ?? throw StreamReplies.NoGroup(arguments[0], arguments[1]);

    /// <summary>A negative number of deliveries means that the claim counts as one more.</summary>
    private sealed record ClaimOptions(
        ReadOnlyMemory<byte> Consumer, long MinIdle, long DeliveredAt, long Deliveries = -1, bool Force = false,
        bool JustId = false, StreamId LastId = default);
}

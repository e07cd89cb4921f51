using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// Removes entries with regard to the groups: KEEPREF leaves an entry pending, DELREF acknowledges it in all groups, and ACKED
/// keeps an entry that any group needs. It also implements XDELEX and XACKDEL. Valid within one command.
/// </summary>
internal sealed class EntryRemoval(StreamDraft stream, string? policy)
{
    /// <summary>The replies for one ID.</summary>
    private const long NotFound = -1, Deleted = 1, StillNeeded = 2;

    private readonly List<ConsumerGroup> _groups = ConcernsGroups(policy) ? [.. ConsumerGroup.All(stream)] : [];

    /// <summary>The ID above which no entry may be removed.</summary>
    public StreamId Horizon =>
        policy == "ACKED" && _groups.Count > 0 ? _groups.Min(group => group.Position.LastId) : StreamId.Highest;

    public static bool IsPolicy(string option) => option is "KEEPREF" or "DELREF" or "ACKED";

    public static bool ConcernsGroups(string? option) => option is "DELREF" or "ACKED";

    /// <summary><c>key [policy] IDS count id...</c></summary>
    public static OnObject Delete(Arguments arguments) => cells =>
    {
        var (option, first, count) = OptionsOf(arguments, from: 1);
        if (cells.Count == 0) return RepliesOf(Enumerable.Repeat(NotFound, count));
        var removal = new EntryRemoval(new StreamDraft(cells), option);
        return RepliesOf(arguments.Ids(first, count).Select(id => removal.Remove(id, ifAbsent: NotFound)));
    };

    /// <summary><c>key group [policy] IDS count id...</c></summary>
    public static OnObject AcknowledgeAndDelete(Arguments arguments) => cells =>
    {
        var (option, first, count) = OptionsOf(arguments, from: 2);
        if (ConsumerGroup.Find(new StreamDraft(cells), arguments[1]) is not { } group)
            return RepliesOf(Enumerable.Repeat(NotFound, count));
        var removal = new EntryRemoval(group.Stream, option);
        return RepliesOf(
            arguments.Ids(first, count).Select(id => group.Acknowledge(id) ? removal.Remove(id, ifAbsent: Deleted) : NotFound));
    };

    /// <summary>Applies the policy to the groups, and returns whether the entry may be removed.</summary>
    public bool TryDetach(uint range, StreamId id)
    {
        if (policy == "ACKED") return !_groups.Exists(group => group.Needs(range, id));
        foreach (var group in _groups) group.Acknowledge(id);
        return true;
    }

    private static Reply.List RepliesOf(IEnumerable<long> outcomes) => StreamReplies.List(outcomes.Select(MemberReplies.Of));

    private static (string? Policy, int First, int Count) OptionsOf(Arguments arguments, int from)
    {
        var chosen = default(string);
        var first = 0;
        var count = 0L;
        for (var i = from; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            if (chosen is null && IsPolicy(option)) chosen = option;
            else if (option != "IDS") throw RefusedException.Syntax();
            else
            {
                first = i + 2;
                count = arguments.AtLeast(i + 1, 1, "Number of IDs must be a positive integer");
                if (count > arguments.Count - first)
                    throw new RefusedException("The `numids` parameter must match the number of arguments");
                i += 1 + (int)count;
            }
        }
        return (chosen, first, (int)count);
    }

    private long Remove(StreamId id, long ifAbsent) =>
        !TryDetach(stream.Find(id)?.Range ?? IdRanges.WriterOf(id), id) ? StillNeeded : stream.Delete(id) ? Deleted : ifAbsent;
}

using KvStore.Commands.Numbers;
using KvStore.Commands.Objects;
using KvStore.Core.Objects;

namespace KvStore.Commands.Keys;

/// <summary>
/// SORT and SORT_RO. As in Redis Cluster, patterns that refer to other keys are refused, because a command can access only the
/// keys that it names.
/// </summary>
internal sealed record Sort(ReadOnlyMemory<byte> Key)
{
    private bool IsDescending { get; init; }

    private bool IsByBytes { get; init; }

    private bool KeepsOrder { get; init; }

    private (long Offset, long Count) Limit { get; init; } = (0, -1);

    /// <summary>The number of <c>GET #</c> options, each of which returns the element itself.</summary>
    private int Gets { get; init; }

    private ReadOnlyMemory<byte>? Target { get; init; }

    public static OnObjects Parse(Arguments args, bool mayStore)
    {
        var sort = new Sort(args[0]);
        for (var i = 1; i < args.Count; i++)
        {
            sort = args.Option(i) switch
            {
                "ASC" => sort with { IsDescending = false },
                "DESC" => sort with { IsDescending = true },
                "ALPHA" => sort with { IsByBytes = true },
                "LIMIT" when i + 2 < args.Count => sort with { Limit = (Math.Max(0, args.Integer(++i)), args.Integer(++i)) },
                "STORE" when mayStore => sort with { Target = args[++i] },
                "BY" => args.Option(++i).Contains('*') ? throw Denied("BY") : sort with { KeepsOrder = true },
                "GET" => args.Option(++i) != "#" ? throw Denied("GET") : sort with { Gets = sort.Gets + 1 },
                _ => throw RefusedException.Syntax(),
            };
        }
        return sort.Run;
    }

    public static IReadOnlyList<ReadOnlyMemory<byte>> KeysOf(IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var target = 0;
        for (var i = 1; i + 1 < arguments.Count; i++)
        {
            var keyword = ArgumentParser.Option(arguments[i]);
            if (keyword == "STORE") target = ++i;
            else if (keyword is "BY" or "GET") i++;
        }
        return target == 0 ? [arguments[0]] : [arguments[0], arguments[target]];
    }

    private static RefusedException Denied(string option) => new($"{option} option of SORT denied in Cluster mode.");

    private Reply Run(ObjectDrafts drafts)
    {
        var source = drafts.Open(
            Key, drafts.Find(Key).Type is (ObjectType.Set or ObjectType.SortedSet) and var type ? type : ObjectType.List);
        var ranks = new RankRange(0, source.Count, source.Type == ObjectType.SortedSet)
            .Limit(Limit.Offset, Limit.Count, IsDescending);
        var elements = (KeepsOrder
            ? source.Walk(ranks, IsDescending).Select(ElementOf)
            : Sorted(source.All().Select(ElementOf), ranks, drafts.Work))
            .SelectMany(element => Enumerable.Repeat(element, Math.Max(1, Gets)));
        return Target is { } target
            ? drafts.Store(target, ObjectType.List, MemberBuffer.OfList(elements, source.At.Random))
            : MemberReplies.List(elements.Select(element => new Reply.Bytes(element)), ranks.Count);

        ReadOnlyMemory<byte> ElementOf(Member member) => source.Type == ObjectType.List ? member.Value : member.Name;
    }

    private IEnumerable<ReadOnlyMemory<byte>> Sorted(IEnumerable<ReadOnlyMemory<byte>> elements, RankRange ranks, WorkBudget work)
    {
        var scored = elements.Select(element => new Member(element, IsByBytes ? default : ScoreOf(element.Span)));
        var wanted = MemberBuffer.Sorted(scored, IsByBytes ? MemberBuffer.ByName : MemberBuffer.ByScore, work)
            .GetRange((int)ranks.Start, (int)ranks.Count);
        if (IsDescending) wanted.Reverse();
        return wanted.Select(member => member.Name);
    }

    private static byte[] ScoreOf(ReadOnlySpan<byte> element) =>
        DoubleText.ReadLoosely(element, out var isInRange) is { } score && isInRange
            ? Score.Write(score)
            : throw new RefusedException("One or more scores can't be converted into double");
}

using System.Collections.Immutable;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Numbers;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Keys;

/// <summary>SORT and SORT_RO. Their patterns select undeclared keys.</summary>
internal sealed record Sort(ReadOnlyMemory<byte> Key)
{
    private bool IsDescending { get; init; }

    private bool IsByBytes { get; init; }

    private bool KeepsOrder { get; init; }

    private (long Offset, long Count) Limit { get; init; } = (0, -1);

    private SortPattern? By { get; init; }

    private ImmutableList<SortPattern> Gets { get; init; } = [];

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
                "BY" => new SortPattern("BY", args[++i]) is { HasWildcard: true } by
                    ? sort with { By = by }
                    : sort with { KeepsOrder = true },
                "GET" => sort with { Gets = sort.Gets.Add(new SortPattern("GET", args[++i])) },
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

    /// <summary>A pattern selects keys only if it has a <c>*</c>.</summary>
    public static bool HasNoWildcard(IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        !arguments.Skip(1).Any(static argument => argument.Span.Contains((byte)'*'));

    private Reply Run(ObjectDrafts drafts)
    {
        var type = drafts.Find(Key).Type;
        var source = drafts.Open(Key, type is ObjectType.Set or ObjectType.SortedSet ? type : ObjectType.List);
        var ranks = new RankRange(0, source.Count, source.Type == ObjectType.SortedSet)
            .Limit(Limit.Offset, Limit.Count, IsDescending);
        var elements = KeepsOrder
            ? source.Walk(ranks, IsDescending).Select(ElementOf)
            : Sorted(source.All().Select(ElementOf), source.Count, ranks, drafts);
        var values = Gets.IsEmpty
            ? elements.Select(element => (ReadOnlyMemory<byte>?)element)
            : elements.SelectMany(element => Gets.Select(pattern => pattern.Lookup(element, Key, Target, drafts)));
        return Target is { } target
            ? drafts.Store(
                target, ObjectType.List, MemberBuffer.OfList(values.Select(value => value ?? default), source.At.Random))
            : MemberReplies.List(values.Select(value => value is { } bytes ? new Reply.Bytes(bytes) : Reply.None), ranks.Count);

        ReadOnlyMemory<byte> ElementOf(Member member) => source.Type == ObjectType.List ? member.Value : member.Name;
    }

    private IEnumerable<ReadOnlyMemory<byte>> Sorted(
        IEnumerable<ReadOnlyMemory<byte>> elements, long count, RankRange ranks, ObjectDrafts drafts)
    {
        var weighted = elements.Select(element => new Member(element, WeightOf(element, drafts)));
        Comparison<Member> ascending = IsByBytes ? ByWeight : MemberBuffer.ByScore;
        var order = IsDescending ? (a, b) => ascending(b, a) : ascending;
        var offset = IsDescending ? count - ranks.End : ranks.Start;
        var needed = offset + ranks.Count;
        var first = needed < count
            ? MemberBuffer.First(needed, weighted, order, drafts.Work)
            : MemberBuffer.Sorted(weighted, order, drafts.Work);
        return first.Skip((int)offset).Select(member => member.Name);
    }

    /// <summary>Returns an encoded score, or with ALPHA bytes that sort a missing value before all others.</summary>
    private byte[] WeightOf(ReadOnlyMemory<byte> element, ObjectDrafts drafts)
    {
        if (By is null) return IsByBytes ? [] : ScoreOf(element.Span);
        var weight = By.Lookup(element, Key, Target, drafts);
        return IsByBytes ? weight is { } text ? [1, .. text.Span] : []
            : weight is { } number ? ScoreOf(number.Span)
            : Score.Write(0);
    }

    private static int ByWeight(Member a, Member b)
    {
        var order = a.Value.Span.SequenceCompareTo(b.Value.Span);
        return order != 0 ? order : MemberBuffer.ByName(a, b);
    }

    private static byte[] ScoreOf(ReadOnlySpan<byte> element) =>
        DoubleText.ReadLoosely(element, out var isInRange) is { } score && isInRange
            ? Score.Write(score)
            : throw new RefusedException("One or more scores can't be converted into double");
}

using KvStore.Core.Objects;
using KvStore.Redis.Commands.Copies;

namespace KvStore.Redis.Commands.Objects;

/// <summary>A set or a sorted set with a multiplier for its scores. A plain set's members have the score 1.</summary>
internal readonly record struct WeightedSet(ObjectDraft Set, double Weight = 1)
{
    /// <summary>Whether every member has the score 1, for AGGREGATE COUNT.</summary>
    public bool IgnoresScores { get; init; }

    public double ScoreOf(Member member) => Weight * (IgnoresScores || Set.Type == ObjectType.Set ? 1 : member.Score);
}

/// <summary>Combines several sets lazily, in name order.</summary>
internal delegate IEnumerable<(ReadOnlyMemory<byte> Name, double Score)> Combination(
    WeightedSet[] sources, Func<double, double, double> aggregate);

/// <summary>
/// Set operations. As in redis-server, scores are aggregated from the smallest set to the largest, because the order affects
/// rounding.
/// </summary>
internal static class SetAlgebra
{
    private static readonly Comparer<(Member Member, int Source)> ByNameAndSource = Comparer<(Member Member, int Source)>.Create(
        static (a, b) =>
        {
            var order = MemberBuffer.ByName(a.Member, b.Member);
            return order != 0 ? order : a.Source - b.Source;
        });

    public static IEnumerable<(ReadOnlyMemory<byte> Name, double Score)> Intersection(
        WeightedSet[] sources, Func<double, double, double> aggregate)
    {
        sources = [.. sources.OrderBy(source => source.Set.Count)];
        var smallest = sources[0].Set;
        foreach (var member in smallest.All())
        {
            var score = OrZero(sources[0].ScoreOf(member));
            var next = 1;
            for (; next < sources.Length && LookUp(member, smallest, sources[next].Set) is { } same; next++)
                score = OrZero(aggregate(score, sources[next].ScoreOf(same)));
            if (next == sources.Length) yield return (member.Name, score);
        }
    }

    public static IEnumerable<(ReadOnlyMemory<byte> Name, double Score)> Union(
        WeightedSet[] sources, Func<double, double, double> aggregate)
    {
        sources = [.. sources.OrderBy(source => source.Set.Count)];
        var walks = new PriorityQueue<IEnumerator<Member>, (Member Member, int Source)>(ByNameAndSource);
        for (var i = 0; i < sources.Length; i++) Advance(sources[i].Set.All().GetEnumerator(), i);
        double? score = null;
        while (walks.TryDequeue(out var walk, out var head))
        {
            var own = OrZero(sources[head.Source].ScoreOf(head.Member));
            score = score is { } before ? OrZero(aggregate(before, own)) : own;
            Advance(walk, head.Source);
            if (walks.TryPeek(out _, out var next) && MemberBuffer.ByName(head.Member, next.Member) == 0) continue;
            yield return (head.Member.Name, score.Value);
            score = null;
        }

        void Advance(IEnumerator<Member> walk, int source)
        {
            if (walk.MoveNext()) walks.Enqueue(walk, (walk.Current, source));
        }
    }

    public static IEnumerable<(ReadOnlyMemory<byte> Name, double Score)> Difference(
        WeightedSet[] sources, Func<double, double, double> aggregate) =>
        from member in sources[0].Set.All()
        where !sources.Skip(1).Any(other => LookUp(member, sources[0].Set, other.Set) is not null)
        select (member.Name, sources[0].ScoreOf(member));

    /// <summary>Counts the members, up to a limit. A limit of 0 means no limit.</summary>
    public static Reply Count(IEnumerable<Member> members, long limit) =>
        MemberReplies.Of((limit == 0 ? members : members.Take(int.CreateSaturating(limit))).Count());

    /// <summary>
    /// Looks up a member of one set in another. If that is a copy which lacks the page, its next fetch also asks for the members
    /// that follow. It would otherwise read ahead blindly, and fetch most of a large set.
    /// </summary>
    private static Member? LookUp(Member member, ObjectDraft of, ObjectDraft other)
    {
        try
        {
            return other.Find(member.Name);
        }
        catch (MissingPageException missing)
        {
            var rest = new RankRange(of.RankOf(member.Name.Span), of.Ranks);
            missing.Copy.Expect(of.Walk(rest).Select(static next => next.Name));
            throw;
        }
    }

    private static double OrZero(double score) => double.IsNaN(score) ? 0 : score;
}

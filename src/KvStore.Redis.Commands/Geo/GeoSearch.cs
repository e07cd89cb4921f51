using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Geo;

/// <summary>Runs a <see cref="GeoQuery"/>. It reads only the score ranges of the cells that cover the area.</summary>
internal static class GeoSearch
{
    public static Reply Show(ObjectDraft set, GeoQuery query) =>
        MemberReplies.List(Find(set, query).Select(match => Describe(match, query)));

    /// <summary>Stores the result if the query has a destination, and otherwise returns it.</summary>
    public static Reply Run(ObjectDrafts drafts, ObjectDraft set, GeoQuery query) => query.Destination is { } key
        ? drafts.Store(key, ObjectType.SortedSet, Find(set, query).Select(match =>
            query.StoresDistance ? match.Member with { Value = SortedAdd.Stored(match.Meters / query.Area.Unit) } : match.Member))
        : Show(set, query);

    private static IEnumerable<Match> Find(ObjectDraft set, GeoQuery query)
    {
        var matches = Within(set, query.Area);
        var count = query.Count ?? int.MaxValue;
        if (query.TakesAny) matches = matches.Take(count);
        if (query.IsDescending is null && (query.Count is null || query.TakesAny)) return matches;
        return matches.OrderBy(match => query.IsDescending == true ? -match.Meters : match.Meters).Take(count);
    }

    private static IEnumerable<Match> Within(ObjectDraft set, GeoArea area)
    {
        if (set.Count == 0) yield break;
        foreach (var (start, end) in area.Cover().Select(cell => cell.Scores))
        {
            set.Work.Spend(2 * WorkBudget.Search);
            foreach (var member in set.Walk(new RankRange(set.RankByScore(start, []), set.RankByScore(end, []), IsByScore: true)))
            {
                set.Work.Spend(WorkBudget.Search);
                if (area.MetersTo(GeoCell.PointOf(member.Score)) is { } meters) yield return new Match(member, meters);
            }
        }
    }

    private static Reply Describe(Match match, GeoQuery query)
    {
        List<Reply> parts = [MemberReplies.Name(match.Member)];
        if (query.WithDistance) parts.Add(GeoReplies.Distance(match.Meters / query.Area.Unit));
        if (query.WithHash) parts.Add(MemberReplies.Of((long)match.Member.Score));
        if (query.WithPosition) parts.Add(GeoReplies.Position(GeoCell.PointOf(match.Member.Score)));
        return parts.Count == 1 ? parts[0] : new Reply.List(parts);
    }

    private readonly record struct Match(Member Member, double Meters);
}

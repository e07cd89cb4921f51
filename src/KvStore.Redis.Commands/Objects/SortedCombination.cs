using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// ZUNION, ZINTER, ZDIFF and their variants. As in redis-server, the keys' types are checked before the options.
/// </summary>
/// <param name="Combine">The set operation.</param>
/// <param name="Weighs">Whether the command accepts WEIGHTS and AGGREGATE.</param>
internal sealed record SortedCombination(Combination Combine, bool Weighs = false)
{
    public OnObjects Show(Arguments arguments) => Parse(arguments, 0, "WITHSCORES", (drafts, found) =>
        MemberReplies.Names(
            MemberBuffer.Sorted(found.Members, MemberBuffer.ByScore, drafts.Work),
            found.WithScores ? MemberReplies.Score : null));

    public OnObjects Store(Arguments arguments) => Parse(arguments, 1, option: null, (drafts, found) =>
        drafts.Store(
            arguments[0], ObjectType.SortedSet,
            found.Members.Select(member => member with { Value = SortedAdd.Stored(member.Score) })));

    public OnObjects Count(Arguments arguments) =>
        Parse(arguments, 0, "LIMIT", (_, found) => SetAlgebra.Count(found.Members, found.Limit));

    private OnObjects Parse(Arguments arguments, int before, string? option, Func<ObjectDrafts, Found, Reply> reply)
    {
        var keys = arguments.Integer(before);
        if (keys < 1)
            throw new RefusedException($"at least 1 input key is needed for '{arguments.Name.ToLowerInvariant()}' command");
        if (keys >= arguments.Count - before) throw RefusedException.Syntax();
        return drafts =>
        {
            var sources = arguments.From(before + 1).Take((int)keys).Select(key => new WeightedSet(
                drafts.Open(key, drafts.Find(key).Type == ObjectType.Set ? ObjectType.Set : ObjectType.SortedSet)));
            return reply(drafts, Find([.. sources], arguments, before + 1 + (int)keys, option));
        };
    }

    private Found Find(WeightedSet[] sources, Arguments arguments, int firstOption, string? option)
    {
        var aggregate = AggregateOf("SUM");
        var withScores = false;
        var limit = 0L;
        var mode = "SUM";
        for (var i = firstOption; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (Weighs && keyword == "WEIGHTS" && i + sources.Length < arguments.Count)
                foreach (ref var source in sources.AsSpan())
                    source = source with { Weight = arguments.Fraction(++i, "weight value is not a float") };
            else if (Weighs && keyword == "AGGREGATE") aggregate = AggregateOf(mode = arguments.Option(++i));
            else if (keyword != option) throw RefusedException.Syntax();
            else if (keyword == "LIMIT") limit = arguments.AtLeast(++i, 0, SharedCommands.NegativeLimit);
            else withScores = true;
        }
        foreach (ref var source in sources.AsSpan()) source = source with { IgnoresScores = mode == "COUNT" };
        return new Found(
            Combine(sources, aggregate).Select(one => new Member(one.Name, Score.Write(one.Score))), withScores, limit);
    }

    private static Func<double, double, double> AggregateOf(string keyword) => keyword switch
    {
        "SUM" or "COUNT" => static (before, next) => before + next,
        "MIN" => static (before, next) => next < before ? next : before,
        "MAX" => static (before, next) => next > before ? next : before,
        _ => throw RefusedException.Syntax(),
    };

    private readonly record struct Found(IEnumerable<Member> Members, bool WithScores, long Limit);
}

using KvStore.Core.Objects;

namespace KvStore.Commands.Objects;

/// <summary>ZUNION, ZINTER, ZDIFF and their kin. As in redis-server, the keys' types are looked at before the options.</summary>
/// <param name="Combine">Which of them.</param>
/// <param name="Weighs">Whether it takes WEIGHTS and AGGREGATE.</param>
internal sealed record SortedCombination(Combination Combine, bool Weighs = false)
{
    public OnObjects Show(Terms terms) => Parse(terms, 0, "WITHSCORES", (drafts, found) =>
        Answers.Names(NewMembers.Sorted(found.Members, NewMembers.ByScore, drafts.Work), found.WithScores ? Answers.Score : null));

    public OnObjects Store(Terms terms) => Parse(terms, 1, option: null, (drafts, found) =>
        drafts.Store(terms[0], ObjectType.SortedSet, found.Members.Select(member => member with { Value = SortedAdd.Stored(member.Score) })));

    public OnObjects Count(Terms terms) => Parse(terms, 0, "LIMIT", (_, found) => Combinations.Count(found.Members, found.Limit));

    private OnObjects Parse(Terms terms, int before, string? option, Func<Drafts, Found, Answer> answer)
    {
        var keys = terms.Integer(before);
        if (keys < 1) throw new RefusedException($"at least 1 input key is needed for '{terms.Name.ToLowerInvariant()}' command");
        if (keys >= terms.Count - before) throw RefusedException.Syntax();
        return drafts =>
        {
            var sources = terms.From(before + 1).Take((int)keys)
                .Select(key => new Weighted(drafts.Open(key, drafts.Find(key).Type == ObjectType.Set ? ObjectType.Set : ObjectType.SortedSet)));
            return answer(drafts, Find([.. sources], terms, before + 1 + (int)keys, option));
        };
    }

    private Found Find(Weighted[] sources, Terms terms, int firstOption, string? option)
    {
        var (aggregate, withScores, limit) = (AggregateOf("SUM"), false, 0L);
        for (var i = firstOption; i < terms.Count; i++)
        {
            var word = terms.Option(i);
            if (Weighs && word == "WEIGHTS" && i + sources.Length < terms.Count)
                foreach (ref var source in sources.AsSpan()) source = source with { Weight = terms.Fraction(++i, "weight value is not a float") };
            else if (Weighs && word == "AGGREGATE") aggregate = AggregateOf(terms.Option(++i));
            else if (word != option) throw RefusedException.Syntax();
            else if (word == "LIMIT") limit = terms.AtLeast(++i, 0, SharedCommands.NegativeLimit);
            else withScores = true;
        }
        return new Found(Combine(sources, aggregate).Select(one => new Member(one.Name, Score.Write(one.Score))), withScores, limit);
    }

    private static Func<double, double, double> AggregateOf(string word) => word switch
    {
        "SUM" => static (before, next) => before + next,
        "MIN" => static (before, next) => next < before ? next : before,
        "MAX" => static (before, next) => next > before ? next : before,
        _ => throw RefusedException.Syntax(),
    };

    private readonly record struct Found(IEnumerable<Member> Members, bool WithScores, long Limit);
}

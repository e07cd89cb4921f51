using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Geo;

/// <summary>Commands on geospatial indexes: sorted sets whose scores are geohashes.</summary>
internal static class GeoCommands
{
    private static readonly CommandGroup Indexes = new("geo", ObjectType.SortedSet);

    public static readonly CommandTableEntry[] All =
    [
        Indexes.OnObject("GEOADD", -5, Stores | Available, "Adds members or updates their positions. [NX, XX] [CH]", Add)
            with { MajorityOptions = new("NX, XX", SortedAdd.DependsOnScores) },
        Indexes.OnObject("GEOPOS", -2, Reads | Many, "Returns the longitude and latitude of members.",
            arguments => Each(arguments, GeoReplies.Position, MemberReplies.NoList)),
        Indexes.OnObject("GEOHASH", -2, Reads | Many, "Returns the positions of members as geohash strings.",
            arguments => Each(arguments, point => new Reply.Bytes(GeoCell.TextOf(point)), Reply.None)),
        Indexes.OnObject("GEODIST", -4, Reads, "Returns the distance between two members. [M, KM, FT, MI]", Distance),
        Indexes.OnObject("GEOSEARCH", -7, Reads | Many,
            "Returns the members in a circle or a box. [ASC, DESC] [COUNT [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH]",
            arguments => set => GeoSearch.Show(set, GeoQuery.OfSearch(arguments, set, stores: false))),
        Indexes.OnObjects("GEOSEARCHSTORE", -8, KeyPositions.Two, Stores | NeedsMajority,
            "Stores the result of GEOSEARCH. [STOREDIST]",
            arguments => Search(arguments[1], set => GeoQuery.OfSearch(arguments, set, stores: true))),
        Radius("GEORADIUS", -6, byMember: false, "Same as GEOSEARCH with FROMLONLAT and BYRADIUS. [STORE] [STOREDIST]"),
        Radius("GEORADIUSBYMEMBER", -5, byMember: true, "Same as GEOSEARCH with FROMMEMBER and BYRADIUS. [STORE] [STOREDIST]"),
        Indexes.OnObject("GEORADIUS_RO", -6, Reads | Many, "Like GEORADIUS, without STORE and STOREDIST.",
            arguments => set => GeoSearch.Show(set, GeoQuery.OfRadius(arguments, set, byMember: false, mayStore: false))),
        Indexes.OnObject("GEORADIUSBYMEMBER_RO", -5, Reads | Many, "Like GEORADIUSBYMEMBER, without STORE and STOREDIST.",
            arguments => set => GeoSearch.Show(set, GeoQuery.OfRadius(arguments, set, byMember: true, mayStore: false))),
    ];

    private static CommandTableEntry Radius(string name, int arity, bool byMember, string summary) => Indexes.OnObjects(
        name, arity, KeyPositions.One, Stores | Many | Available, summary,
        arguments => Search(arguments[0], set => GeoQuery.OfRadius(arguments, set, byMember, mayStore: true)),
        GeoQuery.KeysOfRadius(byMember)) with
    {
        MajorityOptions = new("STORE, STOREDIST", arguments => GeoQuery.KeysOfRadius(byMember)(arguments.All).Count > 1),
    };

    private static OnObjects Search(ReadOnlyMemory<byte> key, Func<ObjectDraft, GeoQuery> parse) => drafts =>
    {
        var set = drafts.Open(key, ObjectType.SortedSet);
        return GeoSearch.Run(drafts, set, parse(set));
    };

    /// <summary>Rewrites the command as a ZADD.</summary>
    private static OnObject Add(Arguments arguments)
    {
        var options = Enumerable.Range(1, arguments.Count - 1).Select(arguments.Option)
            .TakeWhile(keyword => keyword is "NX" or "XX" or "CH").ToList();
        var first = 1 + options.Count;
        if ((arguments.Count - first) % 3 != 0 || (options.Contains("NX") && options.Contains("XX")))
            throw RefusedException.Syntax();
        var rewritten = arguments.All.Take(first).ToList();
        for (var i = first; i < arguments.Count; i += 3)
            rewritten.AddRange(ArgumentParser.OfInteger(GeoCell.Of(GeoPoint.Parse(arguments, i)).Scores.Start), arguments[i + 2]);
        return SortedAdd.Parse(new Arguments(new Invocation(arguments.Name, rewritten)), adds: false);
    }

    private static OnObject Each(Arguments arguments, Func<GeoPoint, Reply> show, Reply missing) => set => MemberReplies.List(
        arguments.From(1).Select(name => set.Find(name) is { } member ? show(GeoCell.PointOf(member.Score)) : missing));

    private static OnObject Distance(Arguments arguments)
    {
        if (arguments.Count > 4) throw RefusedException.Syntax();
        var unit = arguments.Count == 4 ? GeoArea.ParseUnit(arguments, 3) : 1;
        return set => set.Find(arguments[1]) is { } from && set.Find(arguments[2]) is { } to
            ? GeoReplies.Distance(GeoCell.PointOf(from.Score).MetersTo(GeoCell.PointOf(to.Score)) / unit)
            : Reply.None;
    }
}

using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Geo;

/// <summary>
/// The arguments of GEOSEARCH, GEORADIUS or one of their variants. They are parsed when the command runs, because Redis looks up
/// the key and the member at the center before it checks the arguments that follow. Immutable once parsed.
/// </summary>
internal sealed class GeoQuery
{
    private readonly Arguments _arguments;
    private readonly ObjectDraft _set;
    private GeoPoint? _center;
    private GeoArea? _shape;
    private bool _isFromMember;

    private GeoQuery(Arguments arguments, ObjectDraft set)
    {
        _arguments = arguments;
        _set = set;
    }

    public GeoArea Area => _shape.GetValueOrDefault() with { Center = _center.GetValueOrDefault() };

    public bool WithDistance { get; private set; }

    public bool WithHash { get; private set; }

    public bool WithPosition { get; private set; }

    /// <summary>The order by distance, or null if none was requested.</summary>
    public bool? IsDescending { get; private set; }

    public int? Count { get; private set; }

    /// <summary>Whether the search stops at the first <see cref="Count"/> matches, which need not be the nearest.</summary>
    public bool TakesAny { get; private set; }

    /// <summary>The key in which to store the result, or null to return it.</summary>
    public ReadOnlyMemory<byte>? Destination { get; private set; }

    public bool StoresDistance { get; private set; }

    /// <summary><c>key (longitude latitude | member) radius unit option...</c></summary>
    public static GeoQuery OfRadius(Arguments arguments, ObjectDraft set, bool byMember, bool mayStore)
    {
        var query = new GeoQuery(arguments, set);
        var options = FirstRadiusOption(byMember);
        query._center = byMember ? query.PositionOf(1) : GeoPoint.Parse(arguments, 1);
        if (!byMember || set.Count > 0) query._shape = GeoArea.ParseCircle(arguments, options - 2);
        for (var i = options; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (mayStore && keyword is "STORE" or "STOREDIST")
            {
                query.Destination = arguments[++i];
                query.StoresDistance = keyword == "STOREDIST";
            }
            else query.ReadOption(keyword, ref i);
        }
        query.CheckStore("STORE option in GEORADIUS");
        return query.CheckCount();
    }

    /// <summary>Returns the keys of GEORADIUS or GEORADIUSBYMEMBER.</summary>
    public static FindKeys KeysOfRadius(bool byMember) => arguments =>
    {
        List<ReadOnlyMemory<byte>> keys = [arguments[0]];
        for (var i = FirstRadiusOption(byMember); i + 1 < arguments.Count; i++)
        {
            if (ArgumentParser.Option(arguments[i]) is "STORE" or "STOREDIST") keys.Add(arguments[++i]);
        }
        return keys;
    };

    /// <summary><c>[destination] key option...</c></summary>
    public static GeoQuery OfSearch(Arguments arguments, ObjectDraft set, bool stores)
    {
        var query = new GeoQuery(arguments, set);
        if (stores) query.Destination = arguments[0];
        for (var i = stores ? 2 : 1; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (stores && keyword == "STOREDIST") query.StoresDistance = true;
            else if (!query.TryReadArea(keyword, ref i)) query.ReadOption(keyword, ref i);
        }
        query.CheckStore("GEOSEARCHSTORE");
        if (query._center is null)
            throw new RefusedException($"exactly one of FROMMEMBER or FROMLONLAT can be specified for {arguments.Name}");
        if (query._shape is null)
            throw new RefusedException($"exactly one of BYRADIUS and BYBOX can be specified for {arguments.Name}");
        return query.CheckCount();
    }

    private static int FirstRadiusOption(bool byMember) => byMember ? 4 : 5;

    private bool TryReadArea(string keyword, ref int i)
    {
        switch (keyword, _arguments.Count - 1 - i)
        {
            case ("FROMMEMBER", >= 1) when _center is null || _isFromMember:
                _center = PositionOf(++i);
                _isFromMember = true;
                return true;
            case ("FROMLONLAT", >= 2) when !_isFromMember:
                _center = GeoPoint.Parse(_arguments, i + 1);
                i += 2;
                return true;
            case ("BYRADIUS", >= 2) when _shape is not { IsBox: true }:
                _shape = GeoArea.ParseCircle(_arguments, i + 1);
                i += 2;
                return true;
            case ("BYBOX", >= 3) when _shape is not { IsBox: false }:
                _shape = GeoArea.ParseBox(_arguments, i + 1);
                i += 3;
                return true;
            default:
                return false;
        }
    }

    private void ReadOption(string keyword, ref int i)
    {
        if (keyword == "WITHDIST") WithDistance = true;
        else if (keyword == "WITHHASH") WithHash = true;
        else if (keyword == "WITHCOORD") WithPosition = true;
        else if (keyword == "ANY") TakesAny = true;
        else if (keyword is "ASC" or "DESC") IsDescending = keyword == "DESC";
        else if (keyword != "COUNT") throw RefusedException.Syntax();
        else if ((Count = int.CreateSaturating(_arguments.Integer(++i))) <= 0) throw new RefusedException("COUNT must be > 0");
    }

    /// <summary>A key that does not exist has no matches, whatever the center.</summary>
    private GeoPoint PositionOf(int index) =>
        _set.Count == 0 ? default
        : _set.Find(_arguments[index]) is { } member ? GeoCell.PointOf(member.Score)
        : throw new RefusedException("could not decode requested zset member");

    private void CheckStore(string subject)
    {
        if (Destination is not null && (WithDistance || WithHash || WithPosition))
            throw new RefusedException($"{subject} is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
    }

    private GeoQuery CheckCount() =>
        TakesAny && Count is null ? throw new RefusedException("the ANY argument requires COUNT argument") : this;
}

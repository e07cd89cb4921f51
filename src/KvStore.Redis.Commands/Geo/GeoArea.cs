using static KvStore.Redis.Commands.Geo.GeoPoint;

namespace KvStore.Redis.Commands.Geo;

/// <summary>A circle or a box around a point. Lengths are in the command's unit.</summary>
/// <param name="Center">The point from which distances are measured.</param>
/// <param name="HalfWidth">Half the width of a box, or the radius.</param>
/// <param name="HalfHeight">Half the height of a box, or the radius.</param>
/// <param name="Unit">The length of the unit in meters.</param>
/// <param name="IsBox">Whether it is a box.</param>
internal readonly record struct GeoArea(GeoPoint Center, double HalfWidth, double HalfHeight, double Unit, bool IsBox)
{
    private const double HalfEquatorMeters = 20037726.37;

    /// <summary>The order in which Redis visits the cells, and so the order of an unsorted reply.</summary>
    private static readonly (int East, int North)[] Around =
        [(0, 0), (0, 1), (0, -1), (1, 0), (-1, 0), (1, 1), (-1, 1), (1, -1), (-1, -1)];

    /// <summary>Parses <c>radius unit</c>.</summary>
    public static GeoArea ParseCircle(Arguments arguments, int index)
    {
        var radius = arguments.Fraction(index, "need numeric radius");
        return radius >= 0
            ? new GeoArea(default, radius, radius, ParseUnit(arguments, index + 1), IsBox: false)
            : throw new RefusedException("radius cannot be negative");
    }

    /// <summary>Parses <c>width height unit</c>.</summary>
    public static GeoArea ParseBox(Arguments arguments, int index)
    {
        var width = arguments.Fraction(index, "need numeric width");
        var height = arguments.Fraction(index + 1, "need numeric height");
        var isValid = width >= 0 && height >= 0;
        if (!isValid) throw new RefusedException("height or width cannot be negative");
        return new GeoArea(default, width / 2, height / 2, ParseUnit(arguments, index + 2), IsBox: true);
    }

    /// <summary>Returns the length of a unit in meters.</summary>
    public static double ParseUnit(Arguments arguments, int index) => arguments.Option(index) switch
    {
        "M" => 1,
        "KM" => 1000,
        "FT" => 0.3048,
        "MI" => 1609.34,
        _ => throw new RefusedException("unsupported unit provided. please use M, KM, FT, MI"),
    };

    /// <summary>Returns a point's distance from the center in meters, or null if it is outside.</summary>
    public double? MetersTo(GeoPoint point)
    {
        if (!IsBox) return Center.MetersTo(point) is var meters && meters <= HalfWidth * Unit ? meters : null;
        var level = Center with { Latitude = point.Latitude };
        return point.MetersTo(level) <= HalfWidth * Unit && level.MetersTo(Center) <= HalfHeight * Unit
            ? Center.MetersTo(point)
            : null;
    }

    /// <summary>Returns the cells to search: the center's cell, and those of its eight neighbors that the area reaches.</summary>
    public IEnumerable<GeoCell> Cover()
    {
        var (low, high) = Bounds();
        var cell = GeoCell.Of(Center, Depth());
        if (cell.Depth > 1
            && (cell.Neighbor(0, 1).NorthEast.Latitude < high.Latitude || cell.Neighbor(0, -1).SouthWest.Latitude > low.Latitude
                || cell.Neighbor(1, 0).NorthEast.Longitude < high.Longitude
                || cell.Neighbor(-1, 0).SouthWest.Longitude > low.Longitude))
            cell = GeoCell.Of(Center, cell.Depth - 1);
        return Around.Where(step => cell.Depth == 1 || !IsBeyond(step.East, step.North))
            .Select(step => cell.Neighbor(step.East, step.North)).Distinct();

        bool IsBeyond(int east, int north) =>
            (north < 0 && cell.SouthWest.Latitude < low.Latitude) || (north > 0 && cell.NorthEast.Latitude > high.Latitude)
            || (east < 0 && cell.SouthWest.Longitude < low.Longitude) || (east > 0 && cell.NorthEast.Longitude > high.Longitude);
    }

    /// <summary>The depth at which a cell is about as large as the area. Cells get narrower toward the poles.</summary>
    private int Depth()
    {
        var meters = Unit * (IsBox ? Math.Sqrt(HalfWidth * HalfWidth + HalfHeight * HalfHeight) : HalfWidth);
        if (meters == 0) return GeoCell.MaxDepth;
        var depth = Math.Abs(Center.Latitude) switch { > 80 => -3, > 66 => -2, _ => -1 };
        for (; meters < HalfEquatorMeters && depth < GeoCell.MaxDepth; meters *= 2) depth++;
        return Math.Max(depth, 1);
    }

    /// <summary>The corners of the area, whose width in degrees is greatest at the edge that is nearer to the pole.</summary>
    private (GeoPoint SouthWest, GeoPoint NorthEast) Bounds()
    {
        var height = Unit * HalfHeight / EarthRadiusMeters / RadiansPerDegree;
        var width = Unit * HalfWidth / EarthRadiusMeters / Math.Cos((Math.Abs(Center.Latitude) + height) * RadiansPerDegree)
            / RadiansPerDegree;
        return (
            new GeoPoint(Center.Longitude - width, Center.Latitude - height),
            new GeoPoint(Center.Longitude + width, Center.Latitude + height));
    }
}

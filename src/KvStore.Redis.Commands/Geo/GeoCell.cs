using static KvStore.Redis.Commands.Geo.GeoPoint;

namespace KvStore.Redis.Commands.Geo;

/// <summary>
/// A cell of the grid that halves both axes <paramref name="Depth"/> times. Its geohash interleaves the bits of its column and
/// row. A member's score is the geohash of its finest cell, so the members of any cell have one range of scores.
/// </summary>
internal readonly record struct GeoCell(uint Column, uint Row, int Depth)
{
    public const int MaxDepth = 26;

    /// <summary>The lowest score in the cell, and the lowest score after it.</summary>
    public (long Start, long End) Scores => (Hash << 2 * (MaxDepth - Depth), (Hash + 1) << 2 * (MaxDepth - Depth));

    public GeoPoint SouthWest => Corner(Column, Row);

    public GeoPoint NorthEast => Corner(Column + 1, Row + 1);

    private long Hash => (long)(Spread(Column) << 1 | Spread(Row));

    public static GeoCell Of(GeoPoint point, int depth = MaxDepth, double maxLatitude = MaxLatitude) => new(
        (uint)((point.Longitude + MaxLongitude) / (2 * MaxLongitude) * (1 << depth)),
        (uint)((point.Latitude + maxLatitude) / (2 * maxLatitude) * (1 << depth)), depth);

    /// <summary>Returns the center of a score's cell. Any score has one, because ZADD can write to the same key.</summary>
    public static GeoPoint PointOf(double score)
    {
        // Out-of-range numbers convert as in C on x86-64.
        var hash = score < 0 ? (ulong)(long)score : score < ulong.MaxValue ? (ulong)score : 0;
        var cell = new GeoCell(Gather(hash >> 1), Gather(hash), MaxDepth);
        var low = cell.SouthWest;
        var high = cell.NorthEast;
        return new GeoPoint(
            Math.Min((low.Longitude + high.Longitude) / 2, MaxLongitude),
            Math.Min((low.Latitude + high.Latitude) / 2, MaxLatitude));
    }

    /// <summary>
    /// Returns the standard geohash of a point, whose grid reaches the poles. As in Redis, the last character is always 0.
    /// </summary>
    public static byte[] TextOf(GeoPoint point)
    {
        var hash = Of(point, maxLatitude: 90).Hash;
        var text = "00000000000"u8.ToArray();
        for (var i = 0; i < 10; i++) text[i] = "0123456789bcdefghjkmnpqrstuvwxyz"u8[(int)(hash >> (47 - 5 * i) & 31)];
        return text;
    }

    /// <summary>Returns the cell that is a number of steps east and north. The grid wraps around.</summary>
    public GeoCell Neighbor(int east, int north) => new(Step(Column, east), Step(Row, north), Depth);

    private uint Step(uint index, int by) => by == 0 ? index : (uint)((index + by) & ((1 << Depth) - 1));

    private GeoPoint Corner(double column, double row) => new(
        column / (1 << Depth) * (2 * MaxLongitude) - MaxLongitude, row / (1 << Depth) * (2 * MaxLatitude) - MaxLatitude);

    /// <summary>Moves each bit to twice its position.</summary>
    private static ulong Spread(ulong bits)
    {
        for (var i = Masks.Length - 1; i >= 0; i--) bits = (bits | bits << (1 << i)) & Masks[i];
        return bits;
    }

    /// <summary>The inverse of <see cref="Spread"/>. Ignores the odd bits.</summary>
    private static uint Gather(ulong bits)
    {
        for (var i = 0; i < Masks.Length; i++) bits = (bits & Masks[i]) | (bits & Masks[i]) >> (1 << i);
        return (uint)bits;
    }

    private static ReadOnlySpan<ulong> Masks =>
        [0x5555555555555555, 0x3333333333333333, 0x0f0f0f0f0f0f0f0f, 0x00ff00ff00ff00ff, 0x0000ffff0000ffff];
}

using System.Globalization;
using System.Text;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Geo;

/// <summary>Formats positions and distances as Redis does.</summary>
internal static class GeoReplies
{
    public static Reply Position(GeoPoint point) =>
        new Reply.List([MemberReplies.Fraction(point.Longitude), MemberReplies.Fraction(point.Latitude)]);

    /// <summary>A distance has four decimals, and is a string in RESP3 too.</summary>
    public static Reply Distance(double distance)
    {
        var (whole, decimals) = Math.DivRem((long)Math.Round(distance * 10_000), 10_000);
        return new Reply.Bytes(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{whole}.{decimals:D4}")));
    }
}

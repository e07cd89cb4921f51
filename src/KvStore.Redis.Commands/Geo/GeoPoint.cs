using System.Globalization;

namespace KvStore.Redis.Commands.Geo;

/// <summary>A position in degrees, on the sphere with which Redis approximates the Earth.</summary>
internal readonly record struct GeoPoint(double Longitude, double Latitude)
{
    /// <summary>The limits of the Web Mercator projection.</summary>
    public const double MaxLongitude = 180, MaxLatitude = 85.05112878;

    public const double EarthRadiusMeters = 6372797.560856, RadiansPerDegree = Math.PI / 180;

    /// <summary>Parses a longitude and the latitude that follows it.</summary>
    public static GeoPoint Parse(Arguments arguments, int index)
    {
        var longitude = arguments.Fraction(index);
        var latitude = arguments.Fraction(index + 1);
        return Math.Abs(longitude) <= MaxLongitude && Math.Abs(latitude) <= MaxLatitude
            ? new GeoPoint(longitude, latitude)
            : throw new RefusedException($"invalid longitude,latitude pair {Shown(longitude)},{Shown(latitude)}");

        static string Shown(double degrees) =>
            double.IsFinite(degrees) ? degrees.ToString("F6", CultureInfo.InvariantCulture) : degrees > 0 ? "inf" : "-inf";
    }

    /// <summary>The great-circle distance, by the haversine formula.</summary>
    public double MetersTo(GeoPoint other)
    {
        var from = Latitude * RadiansPerDegree;
        var to = other.Latitude * RadiansPerDegree;
        var across = Math.Sin((other.Longitude * RadiansPerDegree - Longitude * RadiansPerDegree) / 2);
        if (across == 0) return EarthRadiusMeters * Math.Abs(to - from);
        var along = Math.Sin((to - from) / 2);
        var haversine = along * along + Math.Cos(from) * Math.Cos(to) * across * across;
        return 2 * EarthRadiusMeters * Math.Asin(Math.Sqrt(Math.Min(haversine, 1)));
    }
}

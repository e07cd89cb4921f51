using System.Globalization;

namespace KvStore.Redis.Commands.Arrays;

/// <summary>Parses the arguments that the commands on arrays share.</summary>
internal static class ArrayArguments
{
    private const NumberStyles Style = NumberStyles.AllowLeadingWhite | NumberStyles.AllowLeadingSign;

    public static ulong ArrayIndex(this Arguments arguments, int at, ulong max = ulong.MaxValue - 1) =>
        ulong.TryParse(arguments[at].Span, Style, CultureInfo.InvariantCulture, out var index) && index <= max
            ? index
            : throw new RefusedException("invalid array index");

    /// <summary>Parses the arguments after the key, or the first of each group of them.</summary>
    public static ulong[] ArrayIndexes(this Arguments arguments, int step = 1) =>
        [.. Enumerable.Range(0, (arguments.Count - 1) / step).Select(i => arguments.ArrayIndex(1 + i * step))];

    public static int Limit(this Arguments arguments, int at)
    {
        var limit = arguments.Integer(at);
        return limit > 0
            ? (int)Math.Min(limit, int.MaxValue)
            : throw new RefusedException("LIMIT must be positive");
    }
}

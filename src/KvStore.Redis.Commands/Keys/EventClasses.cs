namespace KvStore.Redis.Commands.Keys;

/// <summary>The classes of keyspace events, and their channels. The numbers are part of the wire format.</summary>
[Flags]
internal enum EventClasses
{
    None = 0,
    Generic = 1 << 0,
    Strings = 1 << 1,
    Lists = 1 << 2,
    Sets = 1 << 3,
    Hashes = 1 << 4,
    SortedSets = 1 << 5,
    Expired = 1 << 6,
    Evicted = 1 << 7,
    Streams = 1 << 8,

    /// <summary>Accepted for compatibility. There are no such events.</summary>
    Modules = 1 << 9,
    NewKeys = 1 << 10,
    KeyspaceChannel = 1 << 11,
    KeyeventChannel = 1 << 12,
    Arrays = 1 << 13,
    Overwritten = 1 << 14,
    TypeChanged = 1 << 15,

    /// <summary>What <c>A</c> selects beside <see cref="Arrays"/>, which earlier releases do not set.</summary>
    All = NewKeys - 1,
}

/// <summary>The text form of <see cref="EventClasses"/>: the value of Redis's <c>notify-keyspace-events</c>.</summary>
internal static class EventClassNames
{
    /// <summary>One letter for each bit, from the lowest.</summary>
    private const string Letters = "g$lshzxetdnKEaoc";

    /// <summary>Returns the reason why the text is invalid, or null.</summary>
    public static string? TryParse(string text, out EventClasses classes)
    {
        classes = EventClasses.None;
        foreach (var letter in text)
        {
            var bit = Letters.IndexOf(letter, StringComparison.Ordinal);
            if (letter == 'A') classes |= EventClasses.All | EventClasses.Arrays;
            else if (bit >= 0) classes |= (EventClasses)(1 << bit);
            else
                return letter == 'm' ? "Key-miss events (m) are not offered, because reads do not pass a leader."
                    : letter is 'S' or 'T' or 'I' or 'V' ? "Events of single fields (S, T, I, V) are not offered. Use K or E."
                    : $"Invalid event class character. Use 'A{Letters}'.";
        }
        return null;
    }

    /// <summary>As in Redis, <c>n</c>, <c>o</c> and <c>c</c> are not shown beside <c>A</c>.</summary>
    public static string Format(EventClasses classes)
    {
        var hasAll = classes.HasFlag(EventClasses.All);
        var listed = hasAll ? classes & (EventClasses.KeyspaceChannel | EventClasses.KeyeventChannel) : classes;
        var letters = Letters.Where((_, bit) => ((int)listed & (1 << bit)) != 0);
        return (hasAll ? "A" : "") + string.Concat(letters.OrderBy(one => "anocKE".IndexOf(one, StringComparison.Ordinal)));
    }
}

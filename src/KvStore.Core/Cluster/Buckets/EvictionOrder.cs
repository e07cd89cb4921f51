namespace KvStore.Core.Buckets;

/// <summary>Which keys a full bucket evicts first.</summary>
internal enum EvictionOrder : byte
{
    /// <summary>The least recently used.</summary>
    Lru = 0,

    /// <summary>The least frequently used.</summary>
    Lfu = 1,

    /// <summary>The least recently modified.</summary>
    Lrm = 2,

    Random = 3,

    /// <summary>Those that expire first. Only for <see cref="WhenFull.EvictExpiring"/>.</summary>
    Ttl = 4,
}

/// <summary>The names of <see cref="EvictionOrder"/> in commands and reports, as in Redis's policies.</summary>
internal static class EvictionOrderNames
{
    public const string All = "lru, lfu, lrm, random or ttl";

    private static readonly string[] Names = ["lru", "lfu", "lrm", "random", "ttl"];

    public static string Of(EvictionOrder order) => Names[(int)order];

    public static EvictionOrder? Find(string name)
    {
        var index = Array.IndexOf(Names, name);
        return index >= 0 ? (EvictionOrder)index : null;
    }
}

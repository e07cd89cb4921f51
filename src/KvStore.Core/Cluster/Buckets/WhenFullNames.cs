namespace KvStore.Core.Buckets;

/// <summary>The names of <see cref="WhenFull"/> in commands and reports.</summary>
internal static class WhenFullNames
{
    public const string All = "refuse, evict or evict-expiring";

    private static readonly string[] Names = ["refuse", "evict", "evict-expiring"];

    public static string Of(WhenFull action) => Names[(int)action];

    public static WhenFull? Find(string name)
    {
        var index = Array.IndexOf(Names, name);
        return index >= 0 ? (WhenFull)index : null;
    }
}

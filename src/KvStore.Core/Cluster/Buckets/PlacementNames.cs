namespace KvStore.Core.Buckets;

/// <summary>The names of the <see cref="KeyPlacement"/> values in settings and APIs.</summary>
internal static class PlacementNames
{
    /// <summary>The list of all names, for error messages.</summary>
    public const string All = "tag, key or together";

    private static readonly string[] Names = ["key", "tag", "together"];

    public static string Of(KeyPlacement placement) => Names[(int)placement];

    public static KeyPlacement? Find(string name)
    {
        var index = Array.IndexOf(Names, name);
        return index >= 0 ? (KeyPlacement)index : null;
    }
}

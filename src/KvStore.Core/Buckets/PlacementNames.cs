namespace KvStore.Core.Buckets;

/// <summary>What people call each <see cref="KeyPlacement"/>, in settings and at the doors.</summary>
public static class PlacementNames
{
    /// <summary>All of them, for a message.</summary>
    public const string All = "tag, key or together";

    private static readonly string[] Names = ["key", "tag", "together"];

    public static string Of(KeyPlacement placement) => Names[(int)placement];

    /// <summary>Null for what is no such name.</summary>
    public static KeyPlacement? Find(string name) => Array.IndexOf(Names, name) is >= 0 and var index ? (KeyPlacement)index : null;
}

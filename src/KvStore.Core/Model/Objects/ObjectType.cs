namespace KvStore.Core.Objects;

/// <summary>The type of a key's value. The numbers are persisted.</summary>
public enum ObjectType : byte
{
    /// <summary>One string of bytes. A counter reads as one.</summary>
    Bytes = 0,
    Hash = 1,
    List = 2,
    Set = 3,
    SortedSet = 4,

    /// <summary>An append-only log with consumer groups.</summary>
    Stream = 5,

    /// <summary>Values at sparse 64-bit indexes.</summary>
    Array = 6,
}

internal static class ObjectTypes
{
    /// <summary>The type with the highest number.</summary>
    public const ObjectType Last = ObjectType.Array;

    /// <summary>The types that are made of cells.</summary>
    public static IReadOnlyList<ObjectType> WithCells { get; } =
        [ObjectType.Hash, ObjectType.List, ObjectType.Set, ObjectType.SortedSet, ObjectType.Stream, ObjectType.Array];

    /// <summary>Returns the name that Redis's TYPE command uses.</summary>
    public static string Name(this ObjectType type) => type switch
    {
        ObjectType.Hash => "hash",
        ObjectType.List => "list",
        ObjectType.Set => "set",
        ObjectType.SortedSet => "zset",
        ObjectType.Stream => "stream",
        ObjectType.Array => "array",
        _ => "string",
    };

    /// <summary>Returns the name for use in messages.</summary>
    public static string Noun(this ObjectType type) =>
        type switch { ObjectType.SortedSet => "sorted set", ObjectType.Array => "sparse array", _ => type.Name() };

    /// <summary>Returns the error message for a single-value operation on an object, naming its type if known.</summary>
    public static string NoValue(ObjectType? type) =>
        $"The key holds a {type?.Noun() ?? "hash, list, set, sorted set or stream"}, not a single value. "
        + "Nothing was changed. Use a call for that type, or another key.";

    /// <summary>Whether a range of its members can be removed unread, because no index refers to them.</summary>
    public static bool HasRanges(this ObjectType type) =>
        type is not (ObjectType.Bytes or ObjectType.Hash or ObjectType.SortedSet);
}

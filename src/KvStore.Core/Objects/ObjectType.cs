namespace KvStore.Core.Objects;

/// <summary>What a key holds. The numbers are stored.</summary>
public enum ObjectType : byte
{
    /// <summary>One string of bytes. A counter reads as one.</summary>
    Bytes = 0,
    Hash = 1,
    List = 2,
    Set = 3,
    SortedSet = 4,
}

public static class ObjectTypes
{
    /// <summary>The types that are made of cells.</summary>
    public static IReadOnlyList<ObjectType> WithCells { get; } = [ObjectType.Hash, ObjectType.List, ObjectType.Set, ObjectType.SortedSet];

    /// <summary>As Redis's TYPE says it.</summary>
    public static string Name(this ObjectType type) => type switch
    {
        ObjectType.Hash => "hash",
        ObjectType.List => "list",
        ObjectType.Set => "set",
        ObjectType.SortedSet => "zset",
        _ => "string",
    };

    /// <summary>As people say it.</summary>
    public static string Noun(this ObjectType type) => type == ObjectType.SortedSet ? "sorted set" : type.Name();

    /// <summary>What is told to whoever has asked for a value and met an object, of this type if that is known.</summary>
    public static string NoValue(ObjectType? type) => $"The key holds a {type?.Noun() ?? "hash, list, set or sorted set"}, not a single value. "
        + "Nothing was changed. Use a call for that type, or another key.";
}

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
}

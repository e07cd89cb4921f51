namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// The byte before a value, which names its type and encoding. Redis and Valkey agree up to 21; the later numbers here are
/// those of Redis.
/// </summary>
internal enum RdbType
{
    String = 0,
    List = 1,
    Set = 2,
    SortedSetWithTextScores = 3,
    Hash = 4,
    SortedSet = 5,
    Module = 7,
    HashZipMap = 9,
    ListZipList = 10,
    SetIntSet = 11,
    SortedSetZipList = 12,
    HashZipList = 13,
    ListOfZipLists = 14,
    Stream1 = 15,
    HashListPack = 16,
    SortedSetListPack = 17,
    ListOfListPacks = 18,
    Stream2 = 19,
    SetListPack = 20,
    Stream3 = 21,
    HashWithExpiry = 24,
    HashListPackWithExpiry = 25,
    Stream4 = 26,
    Stream5 = 27,
    Array = 28,

    /// <summary>Added to a number from 22 on that Valkey wrote, which keeps it apart from the same number of Redis.</summary>
    Valkey = 256,
    ValkeyHashWithExpiry = Valkey + 22,
}

namespace KvStore.Storage.Format;

/// <summary>The result of looking up a key in one sorted source.</summary>
internal enum LookupState
{
    /// <summary>The source has no entry visible to the read; try the next older source.</summary>
    Absent,

    /// <summary>The value was passed to the sink.</summary>
    Found,

    /// <summary>The newest visible entry is a tombstone, or is covered by a range tombstone: stop here.</summary>
    Deleted,

    /// <summary>The lookup needs a disk read, which the caller has ruled out.</summary>
    NotCached,
}

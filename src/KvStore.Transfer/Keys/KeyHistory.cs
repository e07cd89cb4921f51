namespace KvStore.Transfer.Keys;

/// <summary>What has happened to a key since an import began.</summary>
internal enum KeyHistory
{
    Unchanged,

    /// <summary>The import or a client has written it.</summary>
    Written,

    /// <summary>It was written or deleted, and has no value now.</summary>
    Deleted,

    /// <summary>There is no trace of it. It was never written, or it was deleted and its tombstone has been reaped.</summary>
    Absent,

    /// <summary>Its bucket does not record when a key was written.</summary>
    Unknown,
}

namespace KvStore.Node.Disk;

/// <summary>The outcome of reading a record.</summary>
internal enum RecordLookup
{
    /// <summary>The record was found, or is known to be absent.</summary>
    Done = 0,

    /// <summary>The lookup needs disk access.</summary>
    NeedsDisk = 1,

    /// <summary>The record cannot be read. This must never be treated as absent.</summary>
    Unreadable = 2,
}

namespace KvStore.Core.Changes;

/// <summary>What an event of a change feed reports. The numbers are sent to clients.</summary>
public enum FeedEventKind : byte
{
    /// <summary>
    /// A snapshot begins, because the reader is new or may have missed changes. When it is done, discard the keys that no event
    /// has named since.
    /// </summary>
    Reset = 1,

    /// <summary>The key's present content, which replaces what it had.</summary>
    Value = 2,

    /// <summary>Members of a large collection that were written or removed. Its other members stay.</summary>
    Members = 3,

    /// <summary>The key does not exist.</summary>
    Deleted = 4,

    /// <summary>Every key that has existed since the snapshot began has been reported.</summary>
    SnapshotDone = 5,
}

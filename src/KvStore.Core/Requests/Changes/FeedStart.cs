namespace KvStore.Core.Changes;

/// <summary>Where a reader of a change feed begins if it has no position. The numbers are sent to nodes.</summary>
public enum FeedStart : byte
{
    /// <summary>With all keys that the bucket has.</summary>
    Snapshot = 0,

    /// <summary>With the next change.</summary>
    Now = 1,
}

using KvStore.Core.Identity;

namespace KvStore.Core.Changes;

/// <summary>What a write adds to its node's change list of a bucket.</summary>
/// <param name="Bucket">The bucket.</param>
/// <param name="Entry">An encoded <see cref="ChangeEntry"/>; empty for a gap, which says that earlier entries are lost.</param>
internal readonly record struct ListedChange(BucketName Bucket, ReadOnlyMemory<byte> Entry)
{
    public bool IsGap => Entry.IsEmpty;

    public static ListedChange GapIn(BucketName bucket) => new(bucket, Entry: default);
}

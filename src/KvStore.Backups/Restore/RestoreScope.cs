using KvStore.Core.Identity;

namespace KvStore.Backups.Restore;

/// <summary>The buckets and tables that a repeated full restore writes, because an earlier run has restored the others.</summary>
internal sealed record RestoreScope(IReadOnlyList<BucketName> Buckets, IReadOnlyList<string> Tables)
{
    public int Count() => Buckets.Count + Tables.Count;

    public RestoreScope Union(RestoreScope other) => new([.. Buckets.Union(other.Buckets)], [.. Tables.Union(other.Tables)]);
}

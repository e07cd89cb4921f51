using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>
/// The reserved bucket for Lua function libraries. It is created with the first library, and is never altered, emptied or
/// dropped. It is not strong, because that would impose the restrictions of strong buckets on moves and recovery in every cluster
/// that uses functions.
/// </summary>
internal static class FunctionBucket
{
    public static readonly BucketName Name = BucketName.Create("kv.functions");

    /// <summary>The only keys: all libraries in one value, and its SHA-1.</summary>
    public static readonly BucketKey Libraries = new(Name, Key.Of("libraries")), Digest = new(Name, Key.Of("digest"));

    /// <summary>
    /// Returns the only change allowed for this bucket: its creation, with the default bucket's N and majority quorums.
    /// </summary>
    public static BucketChange CreationIn(BucketCatalogue buckets) =>
        new BucketChange.Create(
            Name, BucketPolicy.LastWriterWins, Quorum.OfMajorities(buckets.Find(BucketName.Default)!.Quorum.N, sloppy: false))
        {
            Placement = KeyPlacement.Together,
        };
}

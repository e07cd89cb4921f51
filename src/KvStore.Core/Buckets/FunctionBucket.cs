using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>
/// The store's own bucket for libraries of Lua functions. It comes with the first library, and is never altered, emptied or dropped. It is not strong: that
/// would bring a strong bucket's rules for moves and recovery to clusters that have asked for none.
/// </summary>
public static class FunctionBucket
{
    public static readonly BucketName Name = BucketName.Create("kv.functions");

    /// <summary>The one change that a reserved name is allowed: as many copies as the default bucket has, read and written by majorities.</summary>
    public static BucketChange CreationIn(BucketCatalogue buckets) =>
        new BucketChange.Create(Name, BucketPolicy.LastWriterWins, Quorum.OfMajorities(buckets.Find(BucketName.Default)!.Quorum.N, sloppy: false))
        {
            Placement = KeyPlacement.Together,
        };
}

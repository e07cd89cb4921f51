using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Client.Tests;

/// <summary>Small rings, and keys in them.</summary>
internal static class Rings
{
    public static readonly ClusterId Cluster = new(0xC1, 1);

    public static readonly BucketKey SomeKey = new(BucketName.Default, Key.Of("k"));

    public static NodeId Node(int number) => new(1, (ulong)number);

    /// <summary>A ring of nodes 1 to <paramref name="count"/>, at the given addresses or at nonexistent ones.</summary>
    public static Ring Of(int count, params string[] addresses) => RingPlanner.Create(
        Cluster,
        [.. Enumerable.Range(1, count).Select(number => RingMember.Of(
            Node(number), addresses.Length > 0 ? addresses[number - 1] : $"10.0.0.{number}:4053"))],
        64, Math.Min(3, count));

    /// <summary>The same ring at the next epoch.</summary>
    public static Ring Later(Ring ring) =>
        new(ring.Cluster, ring.Epoch.Next(), ring.Replicas, ring.Members, ring.Owners, buckets: ring.Buckets);

    /// <summary>The ring at the next epoch, with one more bucket.</summary>
    public static Ring WithBucket(Ring ring, BucketName name)
    {
        var create = new BucketChange.Create(name, BucketPolicy.Siblings, ring.Buckets.Find(BucketName.Default)!.Quorum, null);
        Assert.Null(ring.Buckets.Apply(create, ring.Epoch.Next(), ring.Replicas, out var buckets));
        return new(ring.Cluster, ring.Epoch.Next(), ring.Replicas, ring.Members, ring.Owners, buckets: buckets);
    }
}

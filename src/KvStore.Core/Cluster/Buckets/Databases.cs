using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>Redis's numbered databases. 1 to 15 are the buckets db1 to db15; 0 is whatever bucket a connection uses.</summary>
internal static class Databases
{
    public const int Count = 16;

    /// <summary>The bucket names of databases 1 to 15, in order.</summary>
    public static ImmutableArray<BucketName> Names { get; } =
        [.. Enumerable.Range(1, Count - 1).Select(number => BucketName.Create($"db{number}"))];

    public static BucketName NameOf(int number) => Names[number - 1];

    /// <summary>Returns the database number of a bucket, or 0 if it is not one of db1 to db15.</summary>
    public static int NumberOf(BucketName bucket) => bucket.Value is ['d', 'b', ..] ? Names.IndexOf(bucket) + 1 : 0;
}

/// <summary>A subset of the databases 1 to 15.</summary>
/// <param name="Bits">A bit mask in which bit n represents database n.</param>
internal readonly record struct DatabaseSet(ushort Bits)
{
    public static readonly DatabaseSet All = new(0xFFFE);

    public bool Contains(BucketName bucket) => (Bits & BitOf(bucket)) != 0;

    public DatabaseSet With(BucketName bucket) => new((ushort)(Bits | BitOf(bucket)));

    public DatabaseSet Intersect(DatabaseSet other) => new((ushort)(Bits & other.Bits));

    private static int BitOf(BucketName bucket) => (1 << Databases.NumberOf(bucket)) & All.Bits;
}

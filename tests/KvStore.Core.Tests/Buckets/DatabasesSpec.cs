using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Buckets;

/// <summary>Tests the buckets db1 to db15, which exist without being created.</summary>
public sealed class DatabasesSpec
{
    private static readonly BucketName Third = Databases.NameOf(3), Fourth = Databases.NameOf(4);
    private static readonly Quorum Strict = Quorum.OfMajorities(3, sloppy: false);
    private static readonly Ring First = Rings.Of(3, 64);

    [Fact]
    public void Databases_follow_the_default_bucket_unless_they_were_created()
    {
        var ring = After(First, new BucketChange.Create(Fourth, BucketPolicy.Strong, Strict), DatabaseSet.All);
        ring = After(ring, new BucketChange.Alter(BucketName.Default, Strict, TimeSpan.FromHours(1)));
        Assert.Equal(ring.Buckets.Find(BucketName.Default)! with { Name = Third }, ring.Buckets.Find(Third));
        Assert.True(ring.Buckets.Find(Fourth) is { IsStrong: true, DefaultTtl: null });
        Assert.All(["db0", "db16", "db03"], name => Assert.Null(ring.Buckets.Find(BucketName.Create(name))));
    }

    [Fact]
    public void A_database_that_may_have_keys_accepts_only_settings_that_keep_them_readable()
    {
        var strong = new BucketChange.Create(Third, BucketPolicy.Strong, Strict);
        Assert.Equal(BucketProblem.Exists, RingSteps.ChangeBucket(First, strong, out _)?.Problem);
        Assert.Equal([Third], After(First, strong, DatabaseSet.All).Buckets.GoneSince(First.Epoch)!.Names.ToArray());
        Assert.True(After(First, strong with { Policy = BucketPolicy.Siblings }).Buckets.Admits(Third, First.Epoch));
    }

    [Fact]
    public void Emptying_all_takes_one_epoch_and_creates_no_bucket()
    {
        var ring = After(First, new BucketChange.Empty(BucketName.Default) { WithDatabases = true });
        Assert.True(ring.Buckets.GoneSince(First.Epoch) is { AllButThese: true, Names: [] });
        Assert.Single(ring.Buckets.Definitions);
    }

    /// <summary>
    /// Most databases are untouched for long periods, so that their last drops are older than all other remembered drops.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void However_long_a_replica_was_down_it_deletes_exactly_what_was_emptied(int seed)
    {
        var random = new Random(seed);
        var ring = First;
        var emptied = Databases.Names.Append(BucketName.Default).ToDictionary(name => name, _ => RingEpoch.None);
        var epochs = new List<RingEpoch>();
        var forgotten = 0;
        for (var step = 0; step < 1_500; step++)
        {
            var change = step % 500 < 150 ? AnyChange(random) : new BucketChange.Empty(Third);
            var vacant = new DatabaseSet((ushort)random.Next(1 << 16));
            if (RingSteps.ChangeBucket(ring, change, out var next, vacant) is not null) continue;
            foreach (var name in emptied.Keys)
            {
                var was = ring.Buckets.Find(name)!;
                var now = next!.Buckets.Find(name)!;
                var isMeant = change is BucketChange.Empty { WithDatabases: true }
                    || (change is BucketChange.Empty or BucketChange.Drop && change.Name == name);
                var isOther = (was.Policy, was.Quorum.N, was.Placement) != (now.Policy, now.Quorum.N, now.Placement);
                Assert.True(isMeant || !isOther || vacant.Contains(name), $"{change} loses the keys of {name}");
                if (isMeant || isOther) emptied[name] = next.Epoch;
            }
            epochs.Add(ring.Epoch);
            ring = next!;
            var servedAt = epochs[random.Next(epochs.Count)];
            var gone = ring.Buckets.GoneSince(servedAt) ?? new GoneBuckets([], AllButThese: false);
            forgotten += gone is { AllButThese: true, Names.Length: Databases.Count - 1 } ? 1 : 0;
            foreach (var (name, at) in emptied)
                Assert.Equal(
                    (at > servedAt, at <= servedAt),
                    (gone.Names.Contains(name) != gone.AllButThese, ring.Buckets.Admits(name, servedAt)));
        }
        Assert.NotEqual(0, forgotten);
    }

    private static BucketChange AnyChange(Random random)
    {
        var name = random.Next(8) == 0 ? BucketName.Default : Databases.NameOf(random.Next(1, Databases.Count));
        return random.Next(20) switch
        {
            0 => new BucketChange.Empty(BucketName.Default) { WithDatabases = true },
            < 4 => new BucketChange.Create(name, (BucketPolicy)random.Next(3), Strict),
            < 6 => new BucketChange.Alter(name, Strict, DefaultTtl: null),
            < 10 => new BucketChange.Empty(name) { Placement = (KeyPlacement)random.Next(3) },
            < 12 => new BucketChange.Empty(name),
            _ => new BucketChange.Drop(name),
        };
    }

    private static Ring After(Ring ring, BucketChange change, DatabaseSet vacant = default)
    {
        Assert.Null(RingSteps.ChangeBucket(ring, change, out var next, vacant));
        return next!;
    }
}

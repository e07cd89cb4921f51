using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Api;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests the request that PUT /v1/buckets/NAME sends to the ring owner.</summary>
public sealed class BucketRequestSpec
{
    private static readonly BucketName Users = BucketName.Create("users");
    private static readonly Ring Empty = RingPlanner.Create(
        new ClusterId(1, 2), [.. Enumerable.Range(1, 3).Select(i => RingMember.Of(new NodeId((ulong)i, 1), $"h:{i}"))], 64);

    [Fact]
    public void A_bucket_that_is_not_there_is_created_with_defaults()
    {
        Assert.Equal(new BucketChange.Create(Users, BucketPolicy.Siblings, Quorum.OfMajorities(3)), Put("", Empty));
        Assert.Equal(
            new BucketChange.Create(Users, BucketPolicy.LastWriterWins, Quorum.Create(2, 1, 2), TimeSpan.FromSeconds(90)),
            Put("n=2&r=1&ttl=90&policy=lww", Empty));
        Assert.Equal(
            new BucketChange.Create(Users, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false)),
            Put("policy=strong", Empty));
    }

    [Fact]
    public void An_existing_bucket_is_changed_and_keeps_the_settings_that_are_not_named()
    {
        var ring = With(
            new BucketChange.Create(Users, BucketPolicy.Siblings, Quorum.Create(3, 2, 2, pw: 1), TimeSpan.FromSeconds(90)));
        Assert.Equal(
            new BucketChange.Alter(Users, Quorum.Create(3, 1, 2, pw: 1, sloppy: false), TimeSpan.FromSeconds(90)),
            Put("r=1&sloppy=false", ring));
        Assert.Equal(new BucketChange.Alter(Users, Quorum.Create(3, 2, 2, pw: 1), null), Put("ttl=0&policy=siblings&n=3", ring));
    }

    [Fact]
    public void Another_N_is_left_to_the_catalogue_to_refuse()
    {
        var ring = With(new BucketChange.Create(Users, BucketPolicy.Siblings, Quorum.OfMajorities(3)));
        var change = Put("n=1", ring);
        var refusal = RingSteps.ChangeBucket(ring, change, out _);
        Assert.StartsWith(
            "N of 'users' is 3 and cannot become 1. Nothing was changed.", refusal!.Words, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0", 0)]
    [InlineData("1000", 1000)]
    [InlineData("64MiB", 64 << 20)]
    [InlineData("1.5 gb", 1_500_000_000)]
    public void A_size_limit_can_have_a_unit(string size, long bytes) =>
        Assert.Equal(bytes, Assert.IsType<BucketChange.Create>(Put($"max_bytes={size}", Empty)).MaxBytes);

    [Theory]
    [InlineData("max_bytes=", "'' is not a size.")]
    [InlineData("max_bytes=-1", "'-1' is not a size.")]
    [InlineData("max_bytes=0.5", "'0.5' is not a size.")]
    [InlineData("max_bytes=5s", "'5s' is not a size.")]
    [InlineData("max_bytes=99999999TiB", "'99999999TiB' is not a size.")]
    [InlineData("when_full=lru", "'lru' is not an action for a full bucket.")]
    [InlineData("evict_by=oldest", "'oldest' is not an order of eviction.")]
    [InlineData("split_brain_protection=maybe", "split_brain_protection must be true or false")]
    [InlineData("r=x", "r must be a number, and 'x' is not.")]
    [InlineData("r=4", "R is 4; with N = 3 it may be 1 to 3.")]
    [InlineData("n=99", "N is 99; it may be 1 to 16.")]
    [InlineData("n=0", "N is 0; it may be 1 to 16.")]
    [InlineData("w=-1", "w must be a number, and '-1' is not.")]
    [InlineData("ttl=1.5", "The ttl must be in whole seconds, 0 for none, and '1.5' is not.")]
    [InlineData("sloppy=maybe", "sloppy must be true or false, and 'maybe' is neither.")]
    [InlineData("policy=crdt", "'crdt' is not a policy. Use siblings, lww or strong.")]
    [InlineData("color=red", "'color' is not a parameter of a bucket")]
    public void Invalid_parameters_are_refused_with_a_message(string query, string words)
    {
        Assert.False(BucketRequest.Put("users", Parse(query), Empty).TryGet(out _, out var problem));
        Assert.StartsWith(words, problem.Text, StringComparison.Ordinal);
        Assert.Contains("Nothing was changed.", problem.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_policy_is_refused_with_what_to_do()
    {
        var ring = With(new BucketChange.Create(Users, BucketPolicy.Siblings, Quorum.OfMajorities(3)));
        Assert.False(BucketRequest.Put("users", Parse("policy=lww"), ring).TryGet(out _, out var problem));
        Assert.Equal("The policy of 'users' is siblings and cannot become lww. Nothing was changed. "
            + "Create another bucket with that policy and copy the keys.", problem.Text);
    }

    [Theory]
    [InlineData("Users")]
    [InlineData("")]
    [InlineData("a b")]
    public void An_invalid_name_is_refused(string name)
    {
        Assert.False(BucketRequest.Put(name, Parse(""), Empty).TryGet(out _, out var problem));
        Assert.StartsWith("A bucket name", problem.Text, StringComparison.Ordinal);
        Assert.False(BucketRequest.Of(name, bucket => new BucketChange.Drop(bucket)).TryGet(out _, out _));
    }

    private static BucketChange Put(string query, Ring ring) =>
        BucketRequest.Put("users", Parse(query), ring).TryGet(out var change, out var problem)
            ? change
            : throw new InvalidDataException(problem.Text);

    private static Ring With(BucketChange change)
    {
        Assert.Null(RingSteps.ChangeBucket(Empty, change, out var next));
        return next!;
    }

    private static Dictionary<string, string> Parse(string query) =>
        query.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('='))
            .ToDictionary(pair => pair[0], pair => pair[1]);
}

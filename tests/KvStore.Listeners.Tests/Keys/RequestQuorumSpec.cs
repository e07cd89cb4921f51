using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Ports.Keys;

namespace KvStore.Listeners.Tests.Keys;

/// <summary>Tests the quorum that a request asks for in a strong bucket, at the HTTP and Redis ports.</summary>
public sealed class RequestQuorumSpec
{
    private static readonly BucketDefinition Strong = new(
        BucketName.Create("locks"), RingEpoch.None, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false), defaultTtl: null);

    [Theory]
    [InlineData("W")]
    [InlineData("PW")]
    [InlineData("DW")]
    public void A_write_cannot_ask_for_more_than_the_majority_that_confirms_it(string name)
    {
        Assert.Null(RequestQuorum.Read([(name, 2)], sloppy: false, Strong).Problem);
        Assert.Contains($"Leave out {name}.", RequestQuorum.Read([(name, 3)], sloppy: false, Strong).Problem?.Text);
    }

    [Fact]
    public void A_read_may_ask_for_any_quorum_because_it_is_linearizable() =>
        Assert.Null(RequestQuorum.Read([("R", 3)], sloppy: false, Strong).Problem);
}

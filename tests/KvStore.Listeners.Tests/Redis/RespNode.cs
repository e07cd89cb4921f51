using System.Net;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>A single-node cluster with its Redis listener on a free port, for real connections.</summary>
public class RespNode : NodeFixture
{
    /// <summary>The buckets in addition to the default one.</summary>
    public const string Strong = "strong", Together = "together";

    public IPEndPoint Port => new(IPAddress.Loopback, RedisPort);

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        var alone = Quorum.OfMajorities(1, sloppy: false);
        await ChangeBuckets(
            new BucketChange.Create(BucketName.Create(Strong), BucketPolicy.Strong, alone),
            new BucketChange.Create(BucketName.Create(Together), BucketPolicy.Siblings, alone)
            {
                Placement = KeyPlacement.Together,
            });
    }
}

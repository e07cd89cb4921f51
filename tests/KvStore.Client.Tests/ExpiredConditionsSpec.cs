using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>Conditional writes on a value that has expired, which HTTP's If-Match shares with the client.</summary>
[Collection(nameof(SharedNodes))]
public sealed class ExpiredConditionsSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    [Theory]
    [InlineData(BucketPolicy.Siblings)]
    [InlineData(BucketPolicy.LastWriterWins)]
    public async Task The_context_of_a_value_does_not_revive_it_but_that_of_its_absence_creates_it(BucketPolicy policy)
    {
        var bucket = BucketName.Create((await BucketOf<string>(policy)).Name);
        var put = new PutOptions { Bucket = bucket };
        var expired = put with { ExpiresAt = DateTimeOffset.UnixEpoch.AddDays(1) };
        var written = (await Client.OverwriteAsync("session", "anna", expired)).EnsureDone();

        Assert.Equal(WriteStatus.Mismatch, (await Client.PutIfUnchangedAsync("session", "anna", written.Context, put)).Status);
        Assert.Equal(WriteStatus.Mismatch, (await Client.DeleteIfUnchangedAsync("session", written.Context, put)).Status);

        var absent = await Client.GetAsync("session", new GetOptions { Bucket = bucket });
        Assert.Equal(ReadStatus.Absent, absent.Status);
        Assert.Equal(WriteStatus.Done, (await Client.PutIfUnchangedAsync("session", "ben", absent.Context, put)).Status);
    }
}

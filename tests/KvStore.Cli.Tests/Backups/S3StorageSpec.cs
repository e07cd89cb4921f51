using Amazon.Runtime;
using KvStore.Backups.S3;
using KvStore.Data.Archives;
using KvStore.Data.Backups;
using KvStore.TestSupport.Processes;

namespace KvStore.Cli.Backups;

/// <summary>Runs the S3 client against SeaweedFS on loopback.</summary>
[Trait("Run", "Release")]
public sealed class S3StorageSpec
{
    [Fact]
    public async Task A_real_server_fences_writers_and_holds_a_continuous_backup()
    {
        using var server = await S3Server.Start();
        server.UseInThisProcess();
        using var storage = Open($"{server.Url}/a b+c/");
        using var cluster = new FollowedCluster(storage);
        var old = await cluster.Round("a", rounds: 2);
        var replaced = cluster.Follower;
        cluster.Restart();
        await Assert.ThrowsAsync<WriterReplacedException>(() => replaced.Step(CancellationToken.None));
        Assert.Equal("a a a", cluster.ValuesAt(old));

        cluster.Time.Advance(TimeSpan.FromDays(1));
        var kept = await cluster.Round("b", rounds: 2);
        Assert.Single(cluster.Writer.Prune(keep: 1, kept).Removed);
        Assert.Equal("b b b", cluster.ValuesAt(kept));
        Assert.Equal(cluster.Folder.Read().Files.Select(file => file.StoredAs).Order(), storage.List("files").Order());
        Assert.Empty(LogVerification.Run(cluster.Folder).Damaged);

        using var many = Open($"{server.Url}/many");
        var count = TestLength.Of(3, 1100);
        for (var i = 0; i < count; i++) many.Put($"{i}", [1]);
        Assert.Equal(count, many.List("").Count());

        using var unauthorized = Open(server.Url, secret: "wrong");
        Assert.Throws<ArchiveUnavailableException>(() => BackupFolder.Open(unauthorized));
        using var missing = Open("s3://no-such-bucket");
        Assert.ThrowsAny<BackupException>(() => BackupFolder.Open(missing));

        S3Storage Open(string url, string secret = S3Server.SecretKey) =>
            new(url, server.Endpoint, new BasicAWSCredentials(S3Server.AccessKey, secret), CancellationToken.None);
    }
}

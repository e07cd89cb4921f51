using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Data;
using KvStore.Data.Tests;
using KvStore.Storage;

namespace KvStore.Cli.Backups;

/// <summary>Follows a real node through its HTTP port while it takes an image of another node's keys.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class ImageOverHttpSpec
{
    private const int Fields = 60;

    [Fact]
    public async Task A_large_object_from_an_image_is_restored_although_it_names_another_holder()
    {
        await using var source = await CommandNode.Start();
        await using var receiver = await CommandNode.Start();
        var random = new Random(1);
        var values = Enumerable.Range(0, Fields).Select(_ => random.GetHexString(200_000)).ToList();
        for (var field = 0; field < Fields; field++) source.Send("default", "HSET", "hash", $"{field}", values[field]);
        receiver.Ask("default", "SET hash replaced");
        var store = source.Node.Disk.Store;
        var partition = source.Node.Ring.Partitions.Single(one => HasPrefix(store, DataKeys.Pages(one)));
        var (begin, end) = DataKeys.KeysOf(partition);
        var folder = receiver.PathOf("backups");
        using (var endpoints = await MemberEndpoints.Open(receiver.AsContext().Cluster, CancellationToken.None))
        using (var writer = BackupWriter.Open(folder, endpoints.Cluster))
        {
            await using var http = new HttpBackupSource(endpoints, writer.Folder);
            var options = new FollowOptions(new BackupOptions(TimeProvider.System));
            var follower = new ArchiveFollower(http, writer, options, LogEvents.RingIn);
            await FollowToNow(follower, writer);

            ImageSource.Move(store, receiver.Node.Disk.Store, begin, end);
            await FollowToNow(follower, writer);

            Assert.Single(writer.Catalog.Bases);
            Assert.InRange(writer.Catalog.Chunks.Count(chunk => chunk.ImageBytes > 0), 2, 4);
        }

        await using var target = await CommandNode.Start();
        await target.Kv($"restore {folder} --yes");
        Assert.Equal($":{Fields}", target.Ask("default", "HLEN hash"));
        Assert.EndsWith(values[7], target.Ask("default", "HGET hash 7"), StringComparison.Ordinal);
    }

    private static bool HasPrefix(LsmStore store, byte[] prefix)
    {
        using var entries = store.NewIterator(new IterateOptions { Prefix = prefix });
        entries.SeekToFirst();
        return entries.Valid;
    }

    private static async Task FollowToNow(ArchiveFollower follower, BackupWriter writer)
    {
        using var limit = new CancellationTokenSource(HangGuard.Timeout);
        var now = TimeProvider.System.GetUtcNow();
        while (!(writer.Catalog.LastRestorable?.Time > now))
        {
            await follower.Step(limit.Token);
            await follower.Background;
        }
    }
}

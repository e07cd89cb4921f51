using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Comparing;

/// <summary>Computes the digests of a cluster's keys. Thread-safe.</summary>
internal sealed class StoredDigests(KvClient client, ClusterReader cluster, KeyMapping mapping)
{
    private static readonly WindowSize Reads = new(Requests: 64, Weight: long.MaxValue);

    /// <summary>Adds the keys of a bucket that stand for keys of Redis.</summary>
    public async Task AddAll(BucketDefinition bucket, DigestList digests)
    {
        var reads = new RequestWindow<(SourceKey Key, KeyDigest Digest)>(Reads, Add);
        await foreach (var stored in List(bucket))
        {
            if (mapping.SourceOf(bucket.Name, stored.Key) is not { } key) continue;
            if (cluster.Rows(bucket, stored) is { } rows)
            {
                digests.Add(key, await DigestOf(rows));
                continue;
            }
            await reads.WaitForRoom(weight: 1);
            reads.Add(weight: 1, ReadOne(key, stored.Key));
        }
        await reads.Finish();

        async Task<(SourceKey, KeyDigest)> ReadOne(SourceKey key, Key name) => (key, await Read(bucket, name));

        Task Add((SourceKey Key, KeyDigest Digest) read)
        {
            digests.Add(read.Key, read.Digest);
            return Task.CompletedTask;
        }
    }

    public async Task<KeyDigest> Read(BucketDefinition bucket, Key key)
    {
        try
        {
            return await DigestOf(await cluster.Rows(bucket, key));
        }
        catch (KeyKeepsChangingException)
        {
            return KeyDigest.Changing;
        }
        catch (PartialKeyException)
        {
            return KeyDigest.Partial;
        }
    }

    private async IAsyncEnumerable<StoredKey> List(BucketDefinition bucket)
    {
        if (bucket.IsStrong)
        {
            await foreach (var key in cluster.Keys(bucket.Name, default)) yield return StoredKey.ToRead(key);
            yield break;
        }
        var scan = await cluster.Scan(bucket, mapping.Filter.NodePattern());
        await foreach (var page in scan.Pages(cursor: null))
        {
            foreach (var stored in page.Keys) yield return stored;
        }
    }

    private async ValueTask<KeyDigest> DigestOf(IAsyncEnumerable<FileRow> rows)
    {
        var now = client.WallMilliseconds;
        KeyDigest digest = default;
        await foreach (var row in rows) digest = digest.With(row, now);
        return digest;
    }
}

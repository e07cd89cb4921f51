using KvStore.Cli.Rows;
using KvStore.Client;
using KvStore.Client.Requests;
using KvStore.Commands;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Cli.Exports;

/// <summary>Reads keys with all their values and expiries. Any thread.</summary>
internal sealed class ClusterReader(KvClient client, Retries retries, CancellationToken cancelled)
{
    private const int PageKeys = 16 * 1024;
    private const int PartitionsAhead = 8;

    /// <summary>Short at first, for the node may be dead. It grows where pages are late, for the partitions may be large.</summary>
    private TimeSpan _pageTimeout = TimeSpan.FromSeconds(3);
    private int _turn;

    public static TimeSpan RequestTimeout => KvClientOptions.Default.RequestTimeout;

    /// <summary>Every key that any owner has, in the order of their tokens. A read says whether it is there.</summary>
    public async IAsyncEnumerable<Key> Keys(BucketName bucket, ScanPosition from)
    {
        var ring = await client.GetRingAsync();
        var starts = new Queue<ScanPosition>(
            ring.Partitions.Select(partition => ScanPosition.Of(partition, ring.PartitionCount)).Where(start => start > from).Prepend(from));
        var ahead = new Queue<(PartitionId Partition, Task<ListResult> FirstPage)>();
        while (starts.Count + ahead.Count > 0)
        {
            while (ahead.Count < PartitionsAhead && starts.TryDequeue(out var start)) ahead.Enqueue((ring.PartitionOf(start.First), Page(bucket, start)));
            for (var (partition, next) = ahead.Dequeue(); next is not null;)
            {
                var page = (await next).Page!;
                next = page.Next is { } position && ring.PartitionOf(position.First) == partition ? Page(bucket, position) : null;
                foreach (var listed in page.Keys) yield return listed.Key;
            }
        }
    }

    /// <summary>The values of a key, the latest last.</summary>
    public async Task<Row[]> Rows(BucketDefinition bucket, Key key)
    {
        if (bucket.IsStrong) return await StrongRows(new BucketKey(bucket.Name, key));
        var shown = SiblingView.Shown((await State(bucket, key)).State!, bucket.Conflicts, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        return
        [
            .. shown.OrderBy(sibling => (sibling.Timestamp.Value, sibling.Dot))
                .Select((sibling, i) => new Row(bucket.Name, key, sibling.Value, sibling.ExpiresAt, shown.Count > 1 ? i + 1 : 0)),
        ];
    }

    /// <summary>Only owners count: that a stand-in has nothing must not make a key absent.</summary>
    public Task<ReadResult> State(BucketDefinition bucket, Key key)
    {
        var options = new GetOptions { Quorum = Quorum.Create(bucket.Quorum.N, bucket.Quorum.R, bucket.Quorum.W, sloppy: false) };
        var call = new ReadCall(new BucketKey(bucket.Name, key), options, RequestTimeout) { WantsState = true };
        return retries.Until(() => client.Send(call, cancelled), read => read.Problem);
    }

    private Task<ListResult> Page(BucketName bucket, ScanPosition from) => retries.Until(
        async () =>
        {
            // Pages that fail together count as one failure.
            var (turn, timeout) = (_turn, _pageTimeout);
            var listed = await client.Send(new ListCall(bucket, from, PageKeys, turn, timeout), cancelled);
            if (listed.Page is null) _turn = turn + 1;
            if (listed.IsLate && timeout * 2 <= WireLimits.MaxBudget) _pageTimeout = timeout * 2;
            return listed;
        },
        listed => listed.Problem);

    /// <summary>A read tells no expiry, so that is asked between two reads. A transaction has nodes write: it is for a key that changes.</summary>
    private async Task<Row[]> StrongRows(BucketKey key)
    {
        var before = await Read();
        if (before.Data is not { } value) return [];
        var expiry = await retries.Until(() => client.ReadExpiry(key, cancelled), read => read == CommandOutcome.NotYet ? "" : read.Problem);
        if (await Read() is { Data: not null } after && after.Version == before.Version || expiry == CommandOutcome.NotYet) return Found(value, expiry.Number);
        var both = await retries.Until(() => client.ReadWithExpiry(key, cancelled), read => read.Problem);
        return both.Items is [Answer.Bytes bytes, Answer.Integer at] ? Found(bytes.Value, at.Value) : [];

        Task<StrongResult> Read() => retries.Until(() => client.Strong(key.Bucket).GetAsync(key.Key, cancelled), read => read.Problem);

        Row[] Found(ReadOnlyMemory<byte> data, long expiresAt) => [new Row(key.Bucket, key.Key, data, Math.Max(0, expiresAt))];
    }
}

using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer.Keys;

public sealed class ImportBatchesSpec
{
    private readonly Ring _ring = RingPlanner.Create(new ClusterId(7, 7), [RingMember.Of(new NodeId(1, 1), "host:4053")], 64);

    private IEnumerable<(BucketDefinition, RestoredKey)> Keys => Enumerable.Range(0, 2000).Select(number =>
        (_ring.Buckets.Find(BucketName.Default)!, new RestoredKey(Key.Of($"k{number}"), [new RestoredValue(new byte[1])])));

    [Fact]
    public async Task Each_partition_gets_its_keys_in_one_batch()
    {
        var sent = new List<RestoreBatch>();
        await new ImportBatches(_ring, (bucket, batch) =>
        {
            Assert.Single(batch.Keys.DistinctBy(key => _ring.PartitionOf(new BucketKey(bucket, key.Key))));
            sent.Add(batch);
            return Task.CompletedTask;
        }).Write(Keys);
        Assert.Equal((64, 2000), (sent.Count, sent.Sum(batch => batch.Keys.Length)));
    }

    [Fact]
    public async Task A_failure_ends_the_batches_that_wait()
    {
        var reply = new TaskCompletionSource();
        var sent = 0;
        var batches = new ImportBatches(_ring, (_, _) =>
        {
            Interlocked.Increment(ref sent);
            return reply.Task;
        });
        var first = batches.Write(Keys);
        var second = batches.Write(Keys);
        reply.SetException(new TransferAbortedException("No node answers."));
        await Assert.ThrowsAsync<TransferAbortedException>(() => first);
        await Assert.ThrowsAsync<TransferAbortedException>(() => second);
        Assert.Equal(16, sent);
    }
}

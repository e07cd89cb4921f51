using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Combined.Features;

/// <summary>
/// One client writes strings and large hashes, each key once, and another flushes their bucket. An acknowledged flush removes
/// every write that was acknowledged before it began. A write stays if it began after the last flush was
/// acknowledged, or was known to all nodes.
/// </summary>
internal sealed class FlushClients(Testbed testbed, BucketPolicy policy) : IRedisWorkload
{
    private readonly string _bucket = $"flushed-{PolicyNames.Of(policy)}";
    private readonly List<(string Key, RingEpoch Emptied, TimeSpan Acknowledged)> _writes = [];
    private TimeSpan _lastFlushBegan;

    /// <summary>The epoch of the latest flush when one was last acknowledged.</summary>
    private RingEpoch _acknowledgedFlush;

    public int Operations { get; private set; }

    private RedisCluster Redis => testbed.Redis;

    /// <summary>The epoch of the last flush of which all running nodes know.</summary>
    private RingEpoch Emptied => KnownFlushes.Min();

    /// <summary>The epoch of the last flush that each running node knows.</summary>
    private IEnumerable<RingEpoch> KnownFlushes => testbed.Serving
        .Select(node => testbed.Nodes.Ring(node)!.Buckets.Find(BucketName.Create(_bucket))!.CreatedAt).DefaultIfEmpty();

    public Task Start() => testbed.CreateBucket(_bucket, policy);

    /// <summary>A flush after the recovery would hide what those before it have left behind.</summary>
    public Task Run(Task until) =>
        Task.WhenAll(Redis.Repeat(until, _bucket, Write), testbed.IsDisturbed ? Flush(until) : Task.CompletedTask);

    public async Task<IReadOnlyList<string>> Check()
    {
        var found = (await Redis.Ask(_bucket, "KEYS *")).Texts;
        return
        [
            .. from write in _writes
               where write.Acknowledged < _lastFlushBegan && found.Contains(write.Key)
               select $"not flushed: {write}, by a flush that began at {_lastFlushBegan}",
            .. from write in _writes
               where write.Emptied == Emptied && !found.Contains(write.Key)
               select $"lost: {write}, after the last flush",
        ];
    }

    private async Task Write(RedisConnection connection)
    {
        var key = $"key{++Operations}";
        var command = Operations % 2 == 0 ? $"SET {key} value" : $"HSET {key} {ExpiryClients.Members(30, withValues: true)}";
        var emptied = Emptied > _acknowledgedFlush ? Emptied : _acknowledgedFlush;
        var sent = testbed.World.Now;
        var result = Redis.ResultOf(await connection.Ask(command), sent);
        if (result == RequestResult.Done) _writes.Add((key, emptied, testbed.World.Now));
        await Redis.Think(500);
    }

    private async Task Flush(Task until)
    {
        await testbed.Wait(1, 6);
        for (; !until.IsCompleted; await testbed.Wait(1, 8))
        {
            var connection = await Redis.Connect(bucket: _bucket);
            var began = testbed.World.Now;
            if ((await connection.Ask("FLUSHDB")).Text == "OK")
            {
                _lastFlushBegan = began;
                _acknowledgedFlush = KnownFlushes.Max();
            }
            connection.Close();
        }
    }
}

using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Partitions;

namespace KvStore.DynamoDb.Tables.Streams;

/// <summary>Removes old records and ended streams in a partition's sweeps, by the time of a majority.</summary>
internal static class StreamTask
{
    private const int MaxTasks = 16;

    /// <summary>The number <see cref="ShardId.Count"/> stands for the stream's entry in the catalogue.</summary>
    public static void Schedule(TableBatch tables, long time, ShardId shard)
    {
        tables.Rows.Put(tables.Keys.StreamTask(time, shard), default);
        SweepFor(tables, time);
    }

    public static void RunDue(TableBatch tables)
    {
        var batch = tables.Batch;
        var left = MaxTasks;
        foreach (var (key, _) in tables.Rows.Scan(tables.Keys.StreamTasks).Take(MaxTasks + 1).ToList())
        {
            var (time, shard) = tables.Keys.ReadStreamTask(key);
            if (time > batch.Time.ExpiryTime || left-- == 0 || batch.HasReadEnough || batch.Bytes >= batch.Options.BatchBytes)
            {
                SweepFor(tables, time);
                return;
            }
            tables.Rows.Delete(key);
            if (shard.Number == ShardId.Count) new StreamCatalogue(tables).Remove(shard.Stream);
            else new StreamShard(tables, shard).Trim();
        }
    }

    /// <summary>Only a backlog is urgent.</summary>
    private static void SweepFor(TableBatch tables, long time)
    {
        if (time <= tables.Batch.Time.ExpiryTime) tables.Batch.SweepAt(tables.ScheduleTime);
        else tables.Batch.SweepBy(time);
    }
}

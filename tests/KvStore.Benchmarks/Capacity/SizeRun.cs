using System.Globalization;

namespace KvStore.Benchmarks.Capacity;

/// <summary>The figures of one cluster with a given number of keys. Sizes are in MiB, for the three nodes together.</summary>
internal sealed class SizeRun(int keys)
{
    private const int Backups = 20;
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1), Settling = TimeSpan.FromSeconds(20);

    private double _firstBackup;

    public int Keys => keys;

    /// <summary>The size of the tables, divided by that of three copies of the keys and values.</summary>
    public double TableRatio { get; private set; }

    public double Rate { get; private set; }

    public long Errors { get; private set; }

    public double PeakMemory { get; private set; }

    public double RestartSeconds { get; private set; }

    public double CountSeconds { get; private set; }

    /// <summary>The size of the tables a minute after FLUSHALL, divided by that before.</summary>
    public double FlushRatio { get; private set; }

    public double DiskAfterFlush { get; private set; }

    /// <summary>The size of all backups, divided by that of the first.</summary>
    public double BackupRatio { get; private set; } = double.NaN;

    /// <summary>The p99 at half the full rate, in milliseconds: alone, and during a join and a backup.</summary>
    public (double Alone, double Disturbed) P99 { get; private set; } = (double.NaN, double.NaN);

    /// <param name="withOperations">Whether to measure repeated backups and the join, which take long with much data.</param>
    public static SizeRun Measure(CapacityPlan plan, string directory, int keys, bool withOperations)
    {
        using var cluster = new CapacityCluster(plan, directory);
        var (run, load) = (new SizeRun(keys), new SessionLoad(cluster.Endpoints, keys));
        run.Fill(cluster);
        if (withOperations) run.MeasureBackups(cluster);
        run.MeasureRate(cluster, load, plan.Seconds);
        run.MeasureRestart(cluster);
        if (withOperations) run.MeasureJoin(cluster, load, plan.Seconds);
        run.MeasureFlush(cluster);
        run.PeakMemory = Math.Max(run.PeakMemory, cluster.PeakMemory);
        return run;
    }

    private void Fill(CapacityCluster cluster)
    {
        Progress("writing");
        var raw = SessionWriter.Write(cluster.Endpoints, keys, index => index);
        Thread.Sleep(Settling);
        // A backup flushes the memtables, so that the tables hold everything.
        _firstBackup = cluster.Backup();
        TableRatio = cluster.TableSize * (1 << 20) / (cluster.Endpoints.Count * raw);
    }

    private void MeasureBackups(CapacityCluster cluster)
    {
        Progress($"making {Backups} backups");
        var all = _firstBackup;
        for (var backup = 1; backup < Backups; backup++)
        {
            SessionWriter.Write(cluster.Endpoints, keys / 100, _ => Random.Shared.Next(keys));
            all += cluster.Backup();
        }
        BackupRatio = all / _firstBackup;
    }

    private void MeasureRate(CapacityCluster cluster, SessionLoad load, int seconds)
    {
        Progress("measuring the rate");
        using var uncached = new PageCache(cluster.Tables);
        Count(load.Run(seconds));
        Rate = Count(load.Run(seconds)).Rate;
    }

    private void MeasureRestart(CapacityCluster cluster)
    {
        Progress("killing a node");
        PeakMemory = cluster.PeakMemory;
        RestartSeconds = cluster.KillAndRestart();
        (var count, CountSeconds) = cluster.Call("DBSIZE");
        if (count == keys.ToString(CultureInfo.InvariantCulture)) return;
        Errors++;
        Progress($"DBSIZE returned {count}");
    }

    private void MeasureJoin(CapacityCluster cluster, SessionLoad load, int seconds)
    {
        Progress("adding a node during a backup");
        Count(load.Run(seconds));
        var alone = Count(load.Run(seconds, Rate / 2));
        cluster.Kv("join");
        cluster.Kv("plan");
        var work = Task.WhenAll(Threads.Start(cluster.Backup), Threads.Start(() => cluster.Kv("commit", "--wait").Seconds));
        P99 = (alone.P99, Count(load.RunUntil(() => work.IsCompleted, Rate / 2)).P99);
        work.GetAwaiter().GetResult();
    }

    private void MeasureFlush(CapacityCluster cluster)
    {
        Progress("flushing");
        var before = cluster.TableSize;
        if (cluster.Call("FLUSHALL").Reply is var reply && reply != "OK") throw new IOException($"FLUSHALL: {reply}");
        Thread.Sleep(Minute);
        (FlushRatio, DiskAfterFlush) = (cluster.TableSize / before, cluster.DiskSize);
    }

    private SessionLoad.Result Count(SessionLoad.Result result)
    {
        Errors += result.Errors;
        return result;
    }

    private void Progress(string step) => Console.Error.WriteLine($"{DateTime.Now:T} {keys:N0} keys: {step}");
}

using System.Globalization;

namespace KvStore.Benchmarks.Capacity;

/// <summary>The figures of one cluster with a given number of keys. Sizes are in MiB, for the three nodes together.</summary>
internal sealed class SizeRun(int keys)
{
    private const int Backups = 20, ScanPages = 21;
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1), Settling = TimeSpan.FromSeconds(20);

    private double _firstBackup;

    public int Keys => keys;

    /// <summary>The size of the tables, divided by that of three copies of the keys and values.</summary>
    public double TableRatio { get; private set; }

    public double Rate { get; private set; } = double.NaN;

    /// <summary>The full rate once the fourth node has joined. It shares the CPUs of the other three.</summary>
    public double RateAfterJoin { get; private set; } = double.NaN;

    public long Errors { get; private set; }

    public double PeakMemory { get; private set; }

    public double RestartSeconds { get; private set; } = double.NaN;

    public double CountSeconds { get; private set; } = double.NaN;

    /// <summary>The median time of a page.</summary>
    public double ScanMilliseconds { get; private set; } = double.NaN;

    public double RepairSeconds { get; private set; } = double.NaN;

    public double JoinSeconds { get; private set; } = double.NaN;

    /// <summary>The size of the tables a minute after FLUSHALL, divided by that before.</summary>
    public double FlushRatio { get; private set; } = double.NaN;

    public double DiskAfterFlush { get; private set; } = double.NaN;

    /// <summary>The size of all backups, divided by that of the first.</summary>
    public double BackupRatio { get; private set; } = double.NaN;

    /// <summary>The p99 at half the full rate, in milliseconds: alone, and during a join and a backup.</summary>
    public (double Alone, double Disturbed) P99 { get; private set; } = (double.NaN, double.NaN);

    /// <param name="withOperations">Whether to measure repeated backups and the join, which take long with much data.</param>
    public static SizeRun Measure(CapacityPlan plan, string directory, int keys, bool withOperations)
    {
        using var cluster = new CapacityProbe(plan, directory);
        var run = new SizeRun(keys);
        var load = new SessionLoad(cluster.Endpoints, keys);
        run.Fill(cluster);
        if (withOperations && Has("backups")) run.MeasureBackups(cluster);
        if (Has("scan")) run.MeasureScans(cluster);
        if (Has("rate") || Has("join")) run.MeasureRate(cluster, load, plan.Seconds);
        if (withOperations && Has("join")) run.MeasureJoin(cluster, load, plan.Seconds);
        if (Has("restart")) run.MeasureRestart(cluster);
        if (Has("flush")) run.MeasureFlush(cluster);
        run.PeakMemory = Math.Max(run.PeakMemory, cluster.PeakMemory);
        return run;

        bool Has(string part) => plan.Parts.Contains(part);
    }

    private void Fill(CapacityProbe cluster)
    {
        Progress("writing");
        var raw = SessionWriter.Write(cluster.Endpoints, keys, index => index);
        Thread.Sleep(Settling);
        // A backup flushes the memtables, so that the tables hold everything.
        _firstBackup = cluster.Backup();
        TableRatio = cluster.TableSize * (1 << 20) / (cluster.Endpoints.Count * raw);
    }

    private void MeasureBackups(CapacityProbe cluster)
    {
        Progress($"making {Backups} backups");
        List<double> copied = [_firstBackup];
        for (var backup = 1; backup < Backups; backup++)
        {
            SessionWriter.Write(cluster.Endpoints, keys / 100, _ => Random.Shared.Next(keys));
            copied.Add(cluster.Backup());
        }
        BackupRatio = copied.Sum() / _firstBackup;
        Progress($"the backups copied, in MiB: {string.Join(' ', copied.Select(size => $"{size:F0}"))}");
    }

    private void MeasureScans(CapacityProbe cluster)
    {
        Progress("listing keys and comparing replicas");
        var cursor = "0";
        var pages = new double[ScanPages];
        foreach (ref var page in pages.AsSpan()) page = cluster.ScanPage(ref cursor);
        ScanMilliseconds = pages.Order().ElementAt(ScanPages / 2);
        // The first round repairs the writes that a replica refused while its compaction was behind.
        Progress($"the first round of anti-entropy took {cluster.Repair():F1} s");
        RepairSeconds = cluster.Repair();
    }

    private void MeasureRate(CapacityProbe cluster, SessionLoad load, int seconds)
    {
        Progress("measuring the rate");
        using var uncached = new PageCache(cluster.Tables);
        Count(load.Run(seconds));
        Rate = Count(load.Run(seconds)).Rate;
    }

    private void MeasureRestart(CapacityProbe cluster)
    {
        Progress("killing a node");
        PeakMemory = cluster.PeakMemory;
        RestartSeconds = cluster.KillAndRestart(nodes: 1);
        cluster.KillAndRestart(cluster.Endpoints.Count);
        (var count, CountSeconds) = cluster.Call("DBSIZE");
        if (count == keys.ToString(CultureInfo.InvariantCulture)) return;
        Errors++;
        Progress($"DBSIZE returned {count}");
    }

    private void MeasureJoin(CapacityProbe cluster, SessionLoad load, int seconds)
    {
        Progress("adding a node during a backup");
        var alone = Count(load.Run(seconds, Rate / 2));
        cluster.Kv("join");
        cluster.Kv("plan");
        var work = Task.WhenAll(OnThread(cluster.Backup), OnThread(() => cluster.Kv("commit", "--wait").Seconds));
        var disturbed = Count(load.RunUntil(() => work.IsCompleted, Rate / 2));
        P99 = (alone.P99, disturbed.P99);
        JoinSeconds = work.GetAwaiter().GetResult()[1];
        Progress($"the slowest request of each second before, in ms: {string.Join(' ', alone.Slowest)}");
        Progress($"and during the join: {string.Join(' ', disturbed.Slowest)}");
        RateAfterJoin = Count(load.Run(seconds)).Rate;

        static Task<double> OnThread(Func<double> blocking) =>
            Task.Factory.StartNew(blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private void MeasureFlush(CapacityProbe cluster)
    {
        Progress("flushing");
        var before = cluster.TableSize;
        if (cluster.Call("FLUSHALL").Reply is var reply && reply != "OK") throw new IOException($"FLUSHALL: {reply}");
        Thread.Sleep(Minute);
        FlushRatio = cluster.TableSize / before;
        DiskAfterFlush = cluster.DiskSize;
    }

    private SessionLoad.Result Count(SessionLoad.Result result)
    {
        Errors += result.Errors;
        return result;
    }

    private void Progress(string step) => Console.Error.WriteLine($"{DateTime.Now:T} {keys:N0} keys: {step}");
}

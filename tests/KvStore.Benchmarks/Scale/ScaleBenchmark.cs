using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Moves;

namespace KvStore.Benchmarks.Scale;

/// <summary>`./kv bench scale`: requests, recovery, repair, backups, files and moves, with up to 100 million keys.</summary>
internal static class ScaleBenchmark
{
    public const string ChildCommand = "scale-child";

    /// <summary>With less free space, backups are measured with at most <see cref="BackupKeysWithLittleSpace"/> keys.</summary>
    private const long SpaceForLargeBackups = 75_000_000_000;

    private const int BackupKeysWithLittleSpace = 30_000_000;

    /// <summary>The commit logs, the reserves of the nodes, and room for their compactions.</summary>
    private const long FixedBytes = 3_000_000_000;

    internal static int Run(string[] arguments) => WithPlan(arguments, plan =>
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark needs Linux.");
        var needed = NeededBytes(plan);
        var free = FreeBytes(Path.GetTempPath());
        if (free >= needed) return Sandbox.Run(ChildCommand, arguments, isolate: false);
        throw new UsageException(
            $"It needs {needed / 1e9:F0} GB in {Path.GetTempPath()}, where {free / 1e9:F0} GB are free. "
            + "Set TMPDIR, or lower --keys and --file-keys.");
    });

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => WithPlan(arguments, plan =>
    {
        Sandbox.FollowParent();
        var machine = MachineFacts.Collect();
        Console.WriteLine(
            $"{machine["cpu"]}, {machine["processors"]} processors and {machine["memoryMiB"]} MiB, "
            + $"for three nodes with {plan.MemoryMiB} MiB each and the load.");
        var run = new ScaleRun(plan, directory);
        var maxBackupKeys = FreeBytes(directory) >= SpaceForLargeBackups ? int.MaxValue : BackupKeysWithLittleSpace;
        var sizes = MeasureSizes(plan, run, maxBackupKeys);
        if (sizes.Count > 0) new ScaleReport(plan, [.. sizes.OrderBy(size => size.Keys)]).PrintSizes();
        if (plan.Parts.Contains("files")) new ScaleReport(plan, [run.MeasureFiles()]).PrintFiles();
        if (plan.Parts.Contains("moves")) MovesPart.Print(plan, directory);
        return 0;
    });

    private static List<Figures> MeasureSizes(ScalePlan plan, ScaleRun run, int maxBackupKeys)
    {
        var measuresBackups = plan.Parts.Contains("backup");
        var sizes = new List<Figures>();
        foreach (var keys in plan.Sizes)
        {
            var withBackup = measuresBackups && keys <= maxBackupKeys;
            if (plan.MeasuresServing || withBackup) sizes.Add(run.MeasureSize(keys, plan.MeasuresServing, withBackup));
        }
        var hasSkippedBackup = measuresBackups && plan.Sizes.Max() > maxBackupKeys && !plan.Sizes.Contains(maxBackupKeys);
        if (hasSkippedBackup) sizes.Add(run.MeasureSize(maxBackupKeys, withServing: false, withBackup: true));
        return sizes;
    }

    private static int WithPlan(string[] arguments, Func<ScalePlan, int> run) =>
        Options.Run("scale", ScalePlan.Known, arguments, options => run(new ScalePlan(options)));

    private static long FreeBytes(string directory) => new DriveInfo(directory).AvailableFreeSpace;

    private static long NeededBytes(ScalePlan plan)
    {
        var measuresSizes = plan.MeasuresServing || plan.Parts.Contains("backup");
        var forSizes = measuresSizes ? PeakBytes(plan.Sizes.Max(), plan.ValueBytes) : 0;
        var forFiles = plan.Parts.Contains("files") ? PeakBytes(plan.FileKeys, ScaleRun.FileValueBytes) : 0;
        var forMoves = plan.Parts.Contains("moves") ? MovesPart.DataSetsOf(plan).Max(PeakBytes) : 0;
        return FixedBytes + Math.Max(forSizes, Math.Max(forFiles, forMoves));
    }

    /// <summary>The backup stays for the next case, and the new node takes a seventh copy.</summary>
    private static long PeakBytes(IDataSet data) => PeakBytes(data.Count, data.ValueBytes) * 7 / 6;

    /// <summary>The peak is during a restore: three compressed copies in the backup, and three on the nodes.</summary>
    private static long PeakBytes(long keys, int valueBytes) => keys * 2 * ScaleCluster.Nodes * ((valueBytes * 55 / 100) + 40);
}

using static KvStore.Benchmarks.Scale.Figures;

namespace KvStore.Benchmarks.Scale;

/// <summary>Makes the data of each measurement with a bulk import, and removes each file as soon as it has served.</summary>
internal sealed class ScaleRun(ScalePlan plan, string directory)
{
    public const int FileValueBytes = 400;

    private string Input => Path.Combine(directory, "keys.jsonl");

    private string Backups => Path.Combine(directory, "backups");

    public Figures MeasureSize(int keys, bool withServing, bool withBackup)
    {
        var figures = new Figures(keys);
        figures.Progress("importing");
        KeyFile.Write(Input, keys, plan.ValueBytes);
        figures.Progress($"the import took {ScaleCluster.Import(plan, directory, Input, Backups):F0} s");
        using (var cluster = StartImported(figures))
        {
            if (withServing) new ServingRun(plan, cluster, figures).Measure();
            if (!withBackup) return figures;
            cluster.EvictTables();
            figures[Kind.BackupSeconds] = cluster.Kv("backup", Backups, "--strict");
        }
        figures[Kind.BackupCopySeconds] = ColdFiles.TimeCopy(Backups);
        using var restored = new ScaleCluster(plan, directory);
        figures[Kind.RestoreSeconds] = restored.Restore(Backups);
        ColdFiles.Remove(Backups);
        CheckCount(restored, keys);
        return figures;
    }

    public Figures MeasureFiles()
    {
        var figures = new Figures(plan.FileKeys);
        figures.Progress($"writing a file of {FileValueBytes}-byte values");
        KeyFile.Write(Input, plan.FileKeys, FileValueBytes);
        figures[Kind.InputCopySeconds] = ColdFiles.TimeCopy(Input);
        figures[Kind.ImportSeconds] = ScaleCluster.Import(plan, directory, Input, Backups);
        var output = Path.Combine(directory, "export.jsonl");
        using (var cluster = StartImported(figures))
        {
            cluster.EvictTables();
            figures[Kind.ExportSeconds] = cluster.Kv("export", output) + Programs.Execute("sync", "-f", output).Seconds;
            figures[Kind.PeakMemory] = cluster.PeakMemory;
        }
        figures[Kind.OutputCopySeconds] = ColdFiles.TimeCopy(output);
        var rows = Programs.Execute("grep", "-c", "key:", output).Output;
        if (rows != $"{plan.FileKeys}") throw new IOException($"The export has {rows} keys of {plan.FileKeys:N0}.");
        ColdFiles.Remove(output);
        return figures;
    }

    private static void CheckCount(ScaleCluster cluster, int keys)
    {
        var count = cluster.Call(node: 1, "DBSIZE");
        if (count != $"{keys}") throw new IOException($"DBSIZE is {count} instead of {keys}.");
    }

    private ScaleCluster StartImported(Figures figures)
    {
        ColdFiles.Remove(Input);
        var cluster = new ScaleCluster(plan, directory);
        try
        {
            figures.Progress($"its {ColdFiles.BytesOf(Backups) / 1e9:F1} GB were restored in {cluster.Restore(Backups):F0} s");
            ColdFiles.Remove(Backups);
            CheckCount(cluster, figures.Keys);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }
}

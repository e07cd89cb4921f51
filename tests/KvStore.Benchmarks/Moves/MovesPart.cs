using KvStore.Benchmarks.Requests;
using KvStore.Benchmarks.Scale;

namespace KvStore.Benchmarks.Moves;

/// <summary>The part moves of `./kv bench scale`. Each case gets a new cluster, from one backup of its data.</summary>
internal static class MovesPart
{
    public static void Print(ScalePlan plan, string directory)
    {
        List<MoveResult> results = [.. DataSetsOf(plan).SelectMany(data => Measure(plan, directory, data))];
        MoveReport.PrintTargets(results);
        var replacement = results.Find(
            result => result is { Data: KeyData { HasSessions: true }, Case: { IsJoin: false, HasWrites: false } });
        if (replacement is not null) CompareWithValkey(replacement);
    }

    public static IEnumerable<IDataSet> DataSetsOf(ScalePlan plan) => plan.Moves.Data.SelectMany(name => name switch
    {
        "json" => [KeyData.OfSessions(plan.Moves.Sessions)],
        "table" => [new TableData(plan.Moves.Items)],
        "journal" => [new JournalData(plan.Moves.Events)],
        _ => plan.Sizes.Select(IDataSet (keys) => KeyData.OfDigits(keys, plan.ValueBytes)),
    });

    public static string NameOf(IDataSet data) => $"{data.Count:N0} {data.Noun}";

    public static void Progress(IDataSet data, string step) =>
        Console.Error.WriteLine($"{DateTime.Now:T} {NameOf(data)}: {step}");

    private static List<MoveResult> Measure(ScalePlan plan, string directory, IDataSet data)
    {
        var backups = Path.Combine(directory, "backups");
        Progress(data, "making the backup");
        data.MakeBackup(plan, directory, backups);
        var results = new List<MoveResult>();
        foreach (var change in plan.Moves.Cases)
        {
            Progress(data, $"{change}: restoring");
            using var cluster = new ScaleCluster(plan, directory);
            cluster.StartFrom(backups);
            var isLastCase = results.Count == plan.Moves.Cases.Count - 1;
            if (isLastCase) ColdFiles.Remove(backups);
            results.Add(new MoveRun(plan, cluster, data, change).Measure());
            MoveReport.PrintPeriods(results[^1]);
        }
        return results;
    }

    private static void CompareWithValkey(MoveResult replacement)
    {
        if (PeerPrograms.Find("valkey-server") is not { } program)
        {
            Report.NotRun("Valkey's full sync", "valkey-server", "valkey-server");
            return;
        }
        var seconds = ValkeySync.Measure(program, replacement.Data.Count);
        MoveReport.PrintBesideValkey(replacement, PeerPrograms.VersionOf(program), seconds);
    }
}

using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>A checked import into a cluster with the default bucket and the databases 1 to 15.</summary>
internal sealed class TestImport
{
    public static readonly ImportOptions Usual = new(new InputOptions(), new KeySelection([], []));

    public TestImport(byte[] file, ImportOptions? options = null, int maxValueBytes = 1 << 20)
    {
        var target = new ImportTarget(
            name => name.Value == "default" || Databases.NumberOf(name) > 0 ? BucketDefinition.Default(3) : null, maxValueBytes);
        using var progress = new ProgressLine();
        Plan = new ImportPlan(new MemoryStream(file), options ?? Usual, target);
        Findings = Plan.Check(progress, Skipped.Add, default);
    }

    public ImportPlan Plan { get; }

    public ReadDiagnostics Findings { get; }

    public List<string> Skipped { get; } = [];

    public List<ImportEntry> Entries()
    {
        Assert.True(Findings.Mistakes.Count == 0, string.Join('\n', Findings.Mistakes));
        return [.. Plan.Entries(now: 1_000)];
    }

    public void AssertMistake(string start) =>
        Assert.StartsWith(start, Assert.Single(Findings.Mistakes), StringComparison.Ordinal);
}

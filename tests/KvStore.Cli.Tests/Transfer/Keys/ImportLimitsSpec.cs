using KvStore.Cli.Output;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>An import accepts whatever a cluster can hold, and so whatever an export can contain.</summary>
public sealed class ImportLimitsSpec
{
    private const int WriteLimit = 100;

    [Theory]
    [InlineData(1, WriteLimit, true)]
    [InlineData(1, WriteLimit + 1, false)]
    [InlineData(100, 1, true)]
    [InlineData(101, 1, false)]
    [InlineData(RestoreBatch.MaxValues, 1, false)]
    public void A_key_beyond_the_limits_of_ordinary_writes_is_sent_as_a_restore(int siblings, int length, bool fitsWrites)
    {
        var (plan, diagnostics) = Check(siblings, length);
        Assert.Empty(diagnostics.Mistakes);
        Assert.Equal(fitsWrites, Assert.Single(plan.Entries(now: 0)).FitsWrites(WriteLimit));
        Assert.Equal(length > WriteLimit, diagnostics.Notes.Any(note => note.Contains("value-bytes", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(1, RestoreBatch.MaxValueBytes + 1, "A value has")]
    [InlineData(RestoreBatch.MaxValues + 1, 1, "A key can have at most 1024 siblings")]
    public void A_key_that_the_cluster_cannot_hold_is_refused_before_anything_is_written(
        int siblings, int length, string why) =>
        Assert.Contains(why, Assert.Single(Check(siblings, length).Findings.Mistakes), StringComparison.Ordinal);

    private static (ImportPlan Plan, ReadDiagnostics Findings) Check(int siblings, int length)
    {
        var ring = RingPlanner.Create(new ClusterId(1, 2), [RingMember.Of(new NodeId(1, 1), "node:4053")], Ring.MinPartitions);
        var rows = Enumerable.Range(1, siblings).Select(number => $"k,{new string('v', length)},{number}\n");
        var file = new MemoryStream(TestRows.Utf8($"key,value,sibling\n{string.Concat(rows)}"));
        var plan = new ImportPlan(file, TestImport.Usual, ImportTarget.Of(ring, WriteLimit));
        using var progress = new ProgressLine();
        return (plan, plan.Check(progress, Assert.Fail, default));
    }
}

using KvStore.Releases;
using KvStore.Storage.Vfs;
using KvStore.Upgrade;

namespace KvStore.Compatibility;

/// <summary>
/// Interrupts a conversion after every call that changes a file: by killing the process after a write, and by a power failure
/// after any other call. A second conversion must then give the same result as one that was not interrupted.
/// </summary>
public sealed class InterruptedConversionSpec
{
    [Fact]
    public void Registers_survive_an_interruption_at_every_write() =>
        InterruptEverywhere(StoredDirectories.Of(StoredCluster.Of("0.2.0")));

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("0.1.0")]
    [InlineData("0.3.0")]
    [InlineData("0.3.0, migrating")]
    [InlineData("0.3.0, joining")]
    [InlineData("0.4.0, sloppy")]
    [InlineData("0.5.0, joining")]
    public void A_stored_cluster_survives_an_interruption_at_every_write(string release) =>
        InterruptEverywhere(StoredDirectories.Of(StoredCluster.Of(release)));

    [Fact]
    [Trait("Run", "Release")]
    public void No_part_of_a_transaction_is_lost_or_repeated_by_an_interruption_at_any_write() =>
        InterruptEverywhere(SloppyTransactions.Cluster());

    private static void InterruptEverywhere(StoredDirectories directories)
    {
        var uninterrupted = directories with { Files = directories.Files.Clone() };
        var original = ConvertedContents.Of(uninterrupted);
        uninterrupted.Convert();
        var expected = ConvertedContents.Of(uninterrupted);
        Assert.NotEqual(original, expected);

        var interruptions = new List<Exception?>();
        var files = new FaultyFileSystem(directories.Files)
        {
            // The engine would treat an exception as a failure of its disk.
            Done = call =>
            {
                if (call.Changes) interruptions.Add(Record.Exception(() => Continue(call)));
            },
        };
        using var cluster = StoppedCluster.Open(directories.All, StoredDirectories.OptionsOn(files));
        ClusterConversion.Run(cluster.Nodes, acceptsRisk: false, directories.Now);
        Assert.True(interruptions.Count >= 2 * directories.Nodes);
        Assert.All(interruptions, Assert.Null);

        void Continue(FileCall call)
        {
            var left = call.Operation == FileOperation.Write
                ? directories.Files.Clone()
                : directories.Files.AfterCrash(new CrashPlan(survivingShare: 0.5, pieceBytes: 512, seed: (int)call.Number));
            var interrupted = directories with { Files = left };
            interrupted.Convert();
            Assert.Equal(expected, ConvertedContents.Of(interrupted));
        }
    }
}

using KvStore.Cli.Backups.Restore;

namespace KvStore.Cli.Backups;

[Collection(nameof(JsonOutputSpec))]
public sealed class RestoreArgumentsSpec
{
    [Theory]
    [InlineData("--at soon", "is not a time")]
    [InlineData("--at 5m --backup 20260131-020000", "either --at or --backup")]
    [InlineData("--list --at 5m", "--list restores nothing")]
    [InlineData("--merge", "--merge needs")]
    [InlineData("--without-expiry", "--without-expiry needs")]
    [InlineData("--as copy", "exactly one")]
    [InlineData("--as copy --bucket a --bucket b", "exactly one")]
    [InlineData("--as copy --bucket kv.tables", "exactly one")]
    [InlineData("--as kv.tables --bucket a", "'kv.'")]
    [InlineData("--as x --table orders", "3 to 255")]
    [InlineData("--table orders --key a", "--table takes no")]
    public async Task Options_that_do_not_fit_together_are_refused(string options, string why)
    {
        var (code, _, errors) = await JsonOutputSpec.Kv(["restore", "no-such-folder", .. options.Split(' ')]);
        Assert.True(code == ExitCode.Usage && errors.Contains(why, StringComparison.Ordinal), errors);
    }

    [Fact]
    public void Without_a_writable_directory_only_a_limited_log_is_replayed_in_memory()
    {
        var file = Path.GetTempFileName();
        Assert.Null(ScratchDirectory.OrMemory(file, logBytes: 0));
        Assert.Null(ScratchDirectory.OrMemory(file, ScratchDirectory.MaxLogBytesInMemory));
        var refusal = Assert.Throws<CliException>(
            () => ScratchDirectory.OrMemory(file, ScratchDirectory.MaxLogBytesInMemory + 1));
        Assert.Matches("32.* of logs. Nothing was changed.* --scratch DIR", refusal.Message);
        File.Delete(file);
    }

    [Fact]
    public void A_restore_deletes_its_scratch_directory_and_that_of_a_killed_one_but_no_other()
    {
        var parent = Directory.CreateTempSubdirectory("kv-test-");
        File.WriteAllText($"{parent.CreateSubdirectory("kv-restore-killed").FullName}/KV-SCRATCH", "");
        parent.CreateSubdirectory("kv-restore-notes");
        using (var running = new ScratchDirectory(parent.FullName))
        {
            new ScratchDirectory(parent.FullName).Dispose();
            Assert.True(Directory.Exists(running.Location));
        }
        Assert.Equal("kv-restore-notes", Assert.Single(parent.GetDirectories()).Name);
        parent.Delete(recursive: true);
    }
}

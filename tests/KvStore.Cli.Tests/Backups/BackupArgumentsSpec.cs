using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Output;

namespace KvStore.Cli.Backups;

/// <summary>Tests how kv backup parses its command line.</summary>
public sealed class BackupArgumentsSpec
{
    [Theory]
    [InlineData("2048", 2048)]
    [InlineData("500k", 500 << 10)]
    [InlineData("50MB", 50 << 20)]
    [InlineData("1.5 GiB/s", 3 << 29)]
    public void A_rate_is_parsed_with_its_unit(string text, long bytes) => Assert.Equal(bytes, ByteSize.Parse(text));

    [Theory]
    [InlineData("--rate 50")]
    [InlineData("--rate fast")]
    [InlineData("--rate -5M")]
    [InlineData("--keep 0")]
    [InlineData("--keep 0d")]
    [InlineData("--keep 7x")]
    [InlineData("--keep 999999999w")]
    [InlineData("--follow --keep 7")]
    [InlineData("--follow --list")]
    [InlineData("--follow --stop")]
    [InlineData("--list --keep 1")]
    [InlineData("--list --strict")]
    public async Task Invalid_arguments_are_refused_before_the_cluster_is_contacted(string options)
    {
        var parsed = AllCommands.Create().Parse($"backup /nowhere/backups --data /nowhere {options}");
        var invocation = new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
        Assert.Equal(ExitCode.Usage, (await Assert.ThrowsAsync<CliException>(() => parsed.InvokeAsync(invocation))).ExitCode);
    }
}

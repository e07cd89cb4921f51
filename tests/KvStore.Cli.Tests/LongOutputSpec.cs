using KvStore.Cli.Backups;
using KvStore.Cli.Nodes;
using KvStore.Client;
using KvStore.Transfer.Keys;

namespace KvStore.Cli;

/// <summary>Something happens after a reader has received the beginning of a large collection.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class LongOutputSpec : IAsyncLifetime
{
    /// <summary>Three pages, each of which is larger than the buffer of a pipe.</summary>
    private static readonly string[] Members = [.. Enumerable.Range(0, 2500).Select(number => $"{number:D200}")];

    private CommandNode _node = null!;

    public async Task InitializeAsync() => _node = await CommandNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData("get big", "RENAME other big")]
    [InlineData("get big", "RPOPLPUSH big big")]
    [InlineData("get big --json", "DEL big")]
    public async Task A_get_fails_if_the_collection_is_replaced_reordered_or_removed(string line, string change)
    {
        _node.Send("default", ["RPUSH", "big", .. Members]);
        _node.Ask("default", "RPUSH other a");

        var (code, printed) = await RunDuring(line, change);

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("The output is incomplete.", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_get_prints_each_member_once_and_by_score_although_scores_change()
    {
        _node.Send("default", ["ZADD", "big", .. Members.SelectMany((member, index) => new[] { $"{-index}", member })]);

        var (code, printed) = await RunDuring("get big", $"ZADD big -9999 {Members[0]} 9999 {Members[^1]}");

        Assert.Equal(ExitCode.Done, code);
        var lines = printed.Split('\n').Where(line => line.Contains('\t', StringComparison.Ordinal));
        Assert.Equal(Enumerable.Reverse(Members), lines.Select(line => line.Split('\t')[0]));
    }

    [Theory]
    [InlineData("RPOPLPUSH big big", true)]
    [InlineData("LPOP big 5", false)]
    [InlineData("DEL big", false)]
    public async Task The_client_throws_if_it_may_have_missed_an_element_that_exists_throughout(string change, bool throws)
    {
        _node.Send("default", ["RPUSH", "big", .. Members]);
        await using var client = await DataAccess.Connect(_node.AsContext(), ClusterReader.RequestTimeout);

        var problem = await Record.ExceptionAsync(async () =>
        {
            await foreach (var (index, _) in client.List("big").ReadAllAsync().Index())
                if (index == 0) _node.Ask("default", change);
        });

        Assert.Equal(throws ? typeof(KvReadException) : null, problem?.GetType());
    }

    [Theory]
    [InlineData("export")]
    [InlineData("get big")]
    public async Task A_command_fails_if_its_reader_leaves(string line)
    {
        _node.Send("default", ["RPUSH", "big", .. Members]);
        using var kv = _node.StartKv(line);

        kv.StandardOutput.Read();
        kv.StandardOutput.Close();

        Assert.Contains("the output is incomplete", await kv.StandardError.ReadToEndAsync(), StringComparison.Ordinal);
        await kv.WaitForExitAsync();
        Assert.Equal(ExitCode.Failed, kv.ExitCode);
    }

    private async Task<(int Code, string Printed)> RunDuring(string line, string change)
    {
        using var kv = _node.StartKv(line);
        var first = (char)kv.StandardOutput.Read();
        _node.Ask("default", change);
        var printed = first + await kv.StandardOutput.ReadToEndAsync() + await kv.StandardError.ReadToEndAsync();
        await kv.WaitForExitAsync();
        return (kv.ExitCode, printed);
    }
}

namespace KvStore.EndToEnd;

/// <summary>Tests the operator console of real nodes, using kv console interactively and from scripts.</summary>
[Trait("Part", "programs")]
public sealed class ConsoleSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    [Fact]
    public async Task Lines_from_a_pipe_are_executed_until_exit()
    {
        var file = Path.GetTempFileName();
        var typed = $"help kv locate\nkv buckets\nkv locate -k fruit > {file}\nexit\nkv nonsense\n";
        var ended = await Programs.Kv(typed, ["console", Place(1)]);
        Assert.Equal(0, ended.ExitCode);
        Assert.Contains(
            $"connected to {Place(1)}, akka.tcp://kv@127.0.0.1:{Cluster.RemotingPort(1)}", ended.Errors,
            StringComparison.Ordinal);
        Assert.StartsWith("kv locate [-k KEY] [-x HEX] [-b BUCKET]", ended.Output, StringComparison.Ordinal);
        Assert.Contains("default  siblings", ended.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("fruit", ended.Output, StringComparison.Ordinal);
        Assert.StartsWith("key        fruit\n", await File.ReadAllTextAsync(file), StringComparison.Ordinal);
        File.Delete(file);
    }

    [Fact]
    public async Task A_tail_of_the_log_ends_with_its_reader()
    {
        var tail = Programs.Run("sh", ["-c", """dotnet "$0" console "$1" log tail | grep -m 1 enough""", Programs.Cli, Place(1)]);
        await Waiting.Until(
            async () =>
                (await Programs.Kv("console", Place(1), "log", "append", "-m", "enough")).ExitCode == 0 && tail.IsCompleted,
            "the tail has ended");
        Assert.Contains("enough", (await tail).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_switch_that_is_followed_by_false_is_off()
    {
        var plain = await Programs.Kv("console", Place(1), "kv", "ring");
        var off = await Programs.Kv("console", Place(1), "kv", "ring", "--partitions", "false");
        var wrong = await Programs.Kv("console", Place(1), "kv", "commit", "--accept-risk", "no");

        Assert.Equal(plain.Output.Count('\n'), off.Output.Count('\n'));
        Assert.Contains("takes true or false, not 'no'", wrong.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_line_whose_bytes_were_replaced_is_refused()
    {
        var ended = await Programs.Kv("kv put -k M\uFFFDller -v one\n", ["console", Place(1)]);

        Assert.Equal(1, ended.ExitCode);
        Assert.Contains("not valid UTF-8; nothing was done", ended.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failing_line_is_reported_and_the_next_one_is_executed()
    {
        await Waiting.UntilAkkaMembersAreUp(Cluster.ConsolePort(1), 3);
        var ended = await Programs.Kv("kv nonsense\ncluster leader\n", ["console", Place(1)]);
        Assert.Equal(1, ended.ExitCode);
        Assert.Contains(
            "There is no command 'kv nonsense'. Nothing was done. There are status, ring,", ended.Errors,
            StringComparison.Ordinal);
        Assert.StartsWith("akka.tcp://kv@127.0.0.1:", ended.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "There is no palette 'nonsense'. Nothing was done", "nonsense")]
    [InlineData(1, "'cluster down' needs -a", "cluster", "down")]
    [InlineData(1, "does not identify exactly one node. Nothing was changed", "kv", "leave", "-n", "zzzz")]
    [InlineData(1, "Nothing was changed. Stage a change, then make a plan", "kv", "commit", "--accept-risk")]
    public async Task A_failed_command_has_an_exit_code_and_changes_nothing(
        int exitCode, string words, params string[] command)
    {
        var ended = await Programs.Kv(["console", Place(1), .. command]);
        Assert.Equal((exitCode, ""), (ended.ExitCode, ended.Output));
        Assert.Contains(words, ended.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_that_is_not_a_console_port_is_reported_as_such()
    {
        foreach (var port in (int[])[Cluster.HttpPort(1), Cluster.RemotingPort(1), 1])
        {
            var ended = await Programs.Kv("console", $"127.0.0.1:{port}", "kv", "status");
            Assert.Equal((3, ""), (ended.ExitCode, ended.Output));
            Assert.Contains("nothing was done", ended.Errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_node_with_a_password_shows_nothing_without_it_and_one_without_its_port_serves_all_the_same()
    {
        var offset = TestPorts.OffsetOf(nameof(ConsoleSpec));
        var folder = Directory.CreateTempSubdirectory("kv-test-console-");
        await using (var node = Alone(
            Path.Combine(folder.FullName, "8"), offset, 8, "kv-store.listeners.resp.password = \"open \\\"sesame\\\"\""))
        await using (var shut = Alone(Path.Combine(folder.FullName, "9"), offset, 9, ""))
        {
            node.Start(init: true);
            await node.UntilReady();
            // The console opens after the node is ready.
            await UntilLogged(node, "petabridge.cmd host bound to");
            var refused = await Programs.Kv("console", $"127.0.0.1:{node.Ports.Console}", "kv", "status");
            Assert.Equal((1, ""), (refused.ExitCode, refused.Output));
            Assert.Contains("The console needs a password. Nothing was done", refused.Errors, StringComparison.Ordinal);
            string[] command = ["dotnet", Programs.Cli, "console", $"127.0.0.1:{node.Ports.Console}", "kv", "status"];
            var mistaken = await Programs.Run("env", ["KV_CONSOLE_PASSWORD=open", .. command]);
            Assert.Contains("The password is wrong. Nothing was done", mistaken.Errors, StringComparison.Ordinal);
            var welcomed = await Programs.Run("env", ["KV_CONSOLE_PASSWORD=open \"sesame\"", .. command]);
            Assert.Equal(0, welcomed.ExitCode);

            shut.Start(init: true);
            await shut.UntilReady();
            await UntilLogged(shut, $"could not be bound to [127.0.0.1:{node.Ports.Console}]");
            Assert.Equal(NodeGroup.IdOf(9), (await shut.Api.Get("status")).GetProperty("node_id").GetString());
        }
        folder.Delete(recursive: true);
    }

    private static Task UntilLogged(RealNode node, string text) =>
        Waiting.Until(() => Task.FromResult(node.Log.Contains(text, StringComparison.Ordinal)), $"the node logs '{text}'");

    /// <summary>A cluster of one, whose console is on node 8's port.</summary>
    private static RealNode Alone(string folder, int offset, int number, string settings) => new(
        folder, NodePorts.Of(offset, number) with { Console = NodePorts.Of(offset, 8).Console },
        $"{settings}\nkv-store.quorum {{ n = 1, r = 1, w = 1 }}\n"
        + $"kv-store.node.id = \"{NodeGroup.IdOf(number)}\"\n"
        + $"kv-store.cluster.members = [\"{NodeGroup.IdOf(number)}@127.0.0.1:{NodePorts.Of(offset, number).Remoting}\"]");

    private string Place(int node) => $"127.0.0.1:{Cluster.ConsolePort(node)}";
}

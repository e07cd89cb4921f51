namespace KvStore.EndToEnd;

/// <summary>However kv demo ends early, it leaves no process and no file.</summary>
[Trait("Part", "faults")]
public sealed class InterruptedDemoSpec
{
    private const string Starting = "Starting", Restarting = "3. Restart";

    /// <summary>Three nodes and the watchdog.</summary>
    private const int AllProcesses = 4;

    [Theory]
    [InlineData(Posix.SigInt, Starting)]
    [InlineData(Posix.SigInt, Restarting)]
    [InlineData(Posix.SigTerm, Starting)]
    public async Task A_signal_ends_the_demo_with_a_message(int signal, string step)
    {
        using var demo = new DemoProcess();
        await demo.UntilPrinted(step);

        demo.Signal(signal);
        var ended = await demo.Result();

        Assert.Equal(1, ended.ExitCode);
        Assert.Matches(@"\A(node \d is still starting: .*\n)*kv: the demo was interrupted\.", ended.Errors);
        AssertNothingIsLeft(demo);
    }

    [Fact]
    public async Task A_hang_up_while_the_nodes_start_ends_the_demo_silently()
    {
        using var demo = new DemoProcess();
        await UntilAllProcessesRun(demo);

        demo.Signal(Posix.SigHup);
        var ended = await demo.Result();

        Assert.Equal(1, ended.ExitCode);
        Assert.Equal("", ended.Errors);
        AssertNothingIsLeft(demo);
    }

    [Fact]
    public async Task The_demo_ends_when_its_output_is_closed()
    {
        using var demo = new DemoProcess();
        await demo.UntilPrinted(Starting);

        Assert.Equal(0, await demo.CloseOutput());

        AssertNothingIsLeft(demo);
    }

    [Fact]
    public async Task The_demo_fails_if_its_nodes_die()
    {
        using var demo = new DemoProcess();
        await UntilAllProcessesRun(demo);

        foreach (var pid in demo.BackgroundProcesses()) Posix.Signal(pid, Posix.SigKill);
        var ended = await demo.Result();

        Assert.Equal(1, ended.ExitCode);
        Assert.Matches("^kv: the demo failed: node [1-3] stopped", ended.Errors);
        AssertNothingIsLeft(demo);
    }

    [Fact]
    public async Task The_cluster_of_a_killed_demo_is_removed()
    {
        using var demo = new DemoProcess();
        await demo.UntilPrinted("Each key has");

        demo.Signal(Posix.SigKill);
        await Waiting.Until(() => Task.FromResult(demo.BackgroundProcesses().Count == 0), "the demo's processes have ended");

        Assert.Empty(Directory.GetDirectories(demo.TemporaryDirectory));
    }

    private static Task UntilAllProcessesRun(DemoProcess demo) =>
        Waiting.Until(() => Task.FromResult(demo.BackgroundProcesses().Count == AllProcesses), "the demo has started its nodes");

    private static void AssertNothingIsLeft(DemoProcess demo)
    {
        Assert.Empty(demo.BackgroundProcesses());
        Assert.Empty(Directory.GetFileSystemEntries(demo.TemporaryDirectory));
    }
}

using static KvStore.EndToEnd.EarlierProgram;

namespace KvStore.EndToEnd;

/// <summary>
/// Checks that programs written for an earlier release (tests/Releases) behave the same when built against the current sources.
/// </summary>
[Trait("Part", "upgrades")]
public sealed class EarlierProgramsSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    [Fact]
    public async Task Client_programs_of_the_first_release_still_work_and_handle_objects()
    {
        await PrintsWhatItDid(First, "QuickStart", Cluster.Contact(1));
        await PrintsWhatItDid(First, "Sessions", Cluster.Contact(2), Cluster.Contact(3));
        await MeetObjects();
    }

    [Fact]
    public Task An_earlier_client_with_objects_still_works() => PrintsWhatItDid(Second, "Objects", Cluster.Contact(1));

    [Fact]
    public Task The_quick_start_of_the_third_release_still_works() => PrintsWhatItDid(Third, "QuickStart", Cluster.Contact(1));

    [Theory]
    [InlineData(Third)]
    [InlineData(Fourth)]
    public async Task An_earlier_application_with_hosting_sharding_and_a_projection_still_works(string release)
    {
        var url = $"http://127.0.0.1:{Cluster.RespPort(4)}";
        using var bank = new EarlierProgram(release, "Bank").Start(
            Cluster.Folder, $"--urls={url}", $"--seeds={Cluster.Contact(4)}", $"--Remoting:Port={Cluster.RemotingPort(4)}",
            "--KvStore:InitialNodes=1", $"--KvStore:DataDirectory={Cluster.Folder}/bank-{release}",
            $"--KvStore:HttpPort={Cluster.HttpPort(4)}", $"--KvStore:ConsolePort={Cluster.ConsolePort(4)}");

        // The requests and replies of that release's README. Its deposits can be repeated safely.
        await Replies("PUT", "accounts/anna/deposits/d1?amount=50", """{"amount":50,"deposits":1}""");
        await Replies("GET", "accounts/anna/deposits", """[{"id":"d1","amount":50}]""");
        await Replies("GET", "totals", """{"offset":1,"deposits":1,"amount":50}""");

        Task Replies(string method, string path, string reply) => bank.Until(
            async () => (await Programs.Run("curl", ["-s", "-X", method, $"{url}/{path}"])).Output == reply,
            $"{method} {path} returns {reply}");
    }

    [Theory]
    [InlineData(First)]
    [InlineData(Second)]
    public Task An_earlier_program_with_an_embedded_store_still_works(string release) =>
        PrintsWhatItDid(
            release, "Embedded", $"{Cluster.RemotingPort(4)}", $"{Cluster.RemotingPort(5)}", $"{Cluster.RemotingPort(6)}");

    [Fact]
    public async Task An_earlier_program_with_sites_a_size_limit_and_its_own_backup_still_works()
    {
        var folder = Path.Combine(Cluster.Folder, "cache");
        await PrintsWhatItDid(
            Fourth, "Cache", folder, $"{Cluster.RemotingPort(4)}", $"{Cluster.RemotingPort(5)}", $"{Cluster.RemotingPort(6)}");
        (await Programs.Kv("verify", Path.Combine(folder, "backup"))).EnsureSuccess("kv verify");
    }

    [Fact]
    public async Task An_earlier_program_that_uses_only_the_engine_still_works()
    {
        var directory = Directory.CreateTempSubdirectory("kv-engine-").FullName;
        await PrintsWhatItDid(First, "Engine", directory);
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public async Task An_earlier_program_with_its_own_console_commands_still_works()
    {
        var port = Cluster.ConsolePort(4);
        using var shop = new EarlierProgram(First, "Palette").Start(Cluster.Folder, $"{port}");
        Task<Ended> Ask(params string[] command) => Programs.Kv(["console", $"127.0.0.1:{port}", "shop", .. command]);
        await Waiting.Until(async () => (await Ask("list")).ExitCode == 0, "the console answers");

        Assert.Equal(new Ended(0, "stock: 12 apples", ""), await Ask("stock", "-i", "apples"));
        Assert.Equal(1, (await Ask("stock", "-i", "plums")).ExitCode);
        Assert.Equal("apples\npears", (await Ask("list")).Output);
        Assert.Equal(0, await shop.Close());
    }

    private async Task MeetObjects()
    {
        await Waiting.Until(async () => await Cluster.Redis(1, "HSET", "fruit", "kind", "plum") == "1", "types work");
        var ended = await new EarlierProgram(First, "QuickStart").Run(Cluster.Contact(1));
        Assert.StartsWith("overwrite: WrongType: The key holds a hash", ended.Output, StringComparison.Ordinal);
        Assert.Contains("The key holds a hash, not a single value. Nothing was changed.", ended.Errors, StringComparison.Ordinal);
        if (TestLength.IsLong) await MeetObjects(await NodeBuild.BeforeObjects());
        Assert.Equal("kind\nplum", await Cluster.Redis(2, "HGETALL", "fruit"));
    }

    /// <summary>Runs the kv of an earlier build, with its own client. Only the long run has time to build it.</summary>
    private async Task MeetObjects(NodeBuild build)
    {
        await Programs.Run(
            "redis-cli", ["-p", $"{Cluster.RespPort(1)}"],
            "INCRBY sum 5\nINCR sum\nSADD gone a\nDEL gone\nSADD past a\nPEXPIRE past 1\n");
        foreach (var line in (string[])["get fruit", "put fruit x", "put fruit x --sibling", "delete fruit"])
        {
            var refused = await Cluster.KvOf(build, line.Split(' '));
            Assert.Equal((1, ""), (refused.ExitCode, refused.Output));
            Assert.Contains("The key holds a hash", refused.Errors, StringComparison.Ordinal);
        }
        Assert.Equal(new Ended(0, "6", ""), await Cluster.KvOf(build, "get", "sum"));
        foreach (var key in (string[])["gone", "past"]) Assert.Equal(5, (await Cluster.KvOf(build, "get", key)).ExitCode);
    }

    private static Task PrintsWhatItDid(string release, string program, params string[] arguments) =>
        new EarlierProgram(release, program).PrintsWhatItDid(arguments);
}

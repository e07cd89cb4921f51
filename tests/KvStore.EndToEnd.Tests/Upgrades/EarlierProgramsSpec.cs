namespace KvStore.EndToEnd;

/// <summary>Checks that the examples of release 0.5.0 (tests/Releases) behave as they did on that release.</summary>
[Trait("Part", "upgrades")]
public sealed class EarlierProgramsSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    /// <summary>The two builds use the same keys, so they take turns.</summary>
    [Fact]
    public async Task The_quick_start_works_with_the_current_client_and_with_that_of_its_release()
    {
        await new EarlierProgram("QuickStart").PrintsWhatItDid(Cluster.Contact(1));

        var released = new EarlierProgram("QuickStart") { Assembly = await NodeBuild.ExampleOfLastRelease("QuickStart") };
        await released.PrintsWhatItDid(Cluster.Contact(2));
    }

    [Fact]
    public async Task The_application_with_hosting_sharding_and_a_projection_works()
    {
        var url = $"http://127.0.0.1:{Cluster.RespPort(4)}";
        using var bank = new EarlierProgram("Bank").Start(
            Cluster.Folder, $"--urls={url}", $"--seeds={Cluster.Contact(4)}", $"--Remoting:Port={Cluster.RemotingPort(4)}",
            "--KvStore:InitialNodes=1", $"--KvStore:DataDirectory={Cluster.Folder}/bank",
            $"--KvStore:HttpPort={Cluster.HttpPort(4)}", $"--KvStore:ConsolePort={Cluster.ConsolePort(4)}");

        // The requests and replies of that release's README. Its deposits can be repeated safely.
        await Replies("PUT", "accounts/anna/deposits/d1?amount=50", """{"amount":50,"deposits":1}""");
        await Replies("GET", "accounts/anna/deposits", """[{"id":"d1","amount":50}]""");
        await Replies("GET", "totals", """{"offset":1,"deposits":1,"amount":50}""");

        Task Replies(string method, string path, string reply) => bank.Until(
            async () => (await Programs.Run("curl", ["-s", "-X", method, $"{url}/{path}"])).Output == reply,
            $"{method} {path} returns {reply}");
    }

    [Fact]
    public Task The_program_with_an_embedded_store_works() => new EarlierProgram("Embedded").PrintsWhatItDid(
        $"{Cluster.RemotingPort(4)}", $"{Cluster.RemotingPort(5)}", $"{Cluster.RemotingPort(6)}");
}

namespace KvStore.Cli;

/// <summary>Tests KV_NODE, which supplies --node.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class NodeVariableSpec(AccountsFixture node) : IClassFixture<AccountsFixture>, IDisposable
{
    private static readonly string Nowhere = Path.Combine(Path.GetTempPath(), "kv-test-no-cluster-here");

    private string Place => $"127.0.0.1:{node.HttpPort}";

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("KV_NODE", null);
        Environment.SetEnvironmentVariable("KV_PASSWORD", null);
    }

    [Fact]
    public async Task A_command_without_options_contacts_the_node_of_the_variable()
    {
        var (code, output, _) = await Kv(Place, "ring", "--json");

        Assert.Equal(ExitCode.Done, code);
        Assert.Contains($"{node.Node.Settings.Id}", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_node_option_takes_precedence()
    {
        var (code, _, _) = await Kv("nonsense", "ring", "--node", Place);

        Assert.Equal(ExitCode.Done, code);
    }

    [Fact]
    public async Task The_data_option_selects_a_local_cluster_despite_the_variable()
    {
        var (code, _, errors) = await Kv(Place, "ring", "--data", Nowhere);

        Assert.Equal(ExitCode.NothingThere, code);
        Assert.Contains($"there is no cluster in {Nowhere}", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_invalid_address_is_refused_and_the_variable_is_named()
    {
        var (code, _, errors) = await Kv("nonsense", "ring");

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("KV_NODE must be HOST:PORT", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status", "KV_NODE")]
    [InlineData("console", "127.0.0.1:9110")]
    public async Task Without_a_local_cluster_the_error_says_how_to_reach_the_node_of_a_container(string command, string advice)
    {
        var (_, _, errors) = await Kv("", command, "--data", Nowhere);

        Assert.Contains(advice, errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("down")]
    [InlineData("logs")]
    [InlineData("play", "stop", "1")]
    public async Task Without_a_local_cluster_the_error_says_how_to_select_one_in_another_folder(params string[] command)
    {
        var (code, _, errors) = await Kv("", [.. command, "--data", Nowhere]);

        Assert.Equal(ExitCode.NothingThere, code);
        Assert.Contains("Run this command in the folder where you ran", errors, StringComparison.Ordinal);
        Assert.Contains("--data DIR", errors, StringComparison.Ordinal);
    }

    private static Task<(int Code, string Output, string Errors)> Kv(string variable, params string[] arguments)
    {
        Environment.SetEnvironmentVariable("KV_NODE", variable);
        Environment.SetEnvironmentVariable("KV_PASSWORD", AccountsFixture.PortPassword);
        return JsonOutputSpec.Kv(arguments);
    }
}

using System.Text.Json;

namespace KvStore.Cli;

/// <summary>
/// Checks that a command prints JSON when asked to, whatever the outcome. These tests need no cluster. Their collection runs
/// alone, because it captures the console of the whole process, to which other tests write progress lines.
/// </summary>
[Collection(nameof(JsonOutputSpec))]
[CollectionDefinition(nameof(JsonOutputSpec), DisableParallelization = true)]
public sealed class JsonOutputSpec
{
    private static readonly string Nowhere = Path.Combine(Path.GetTempPath(), "kv-test-no-cluster-here");

    [Theory]
    [InlineData(ExitCode.NothingThere, "there is no cluster", "status")]
    [InlineData(ExitCode.NothingThere, "there is no cluster", "down")]
    [InlineData(ExitCode.NothingThere, "there is no cluster", "get", "fruit")]
    [InlineData(ExitCode.NothingThere, "there is no cluster", "console", "cluster", "show")]
    [InlineData(ExitCode.NothingThere, "there is no cluster", "sites")]
    [InlineData(ExitCode.Usage, "Required argument 'key' missing", "put")]
    [InlineData(ExitCode.Usage, "--node must be HOST:PORT", "ring", "--node", "nonsense")]
    [InlineData(ExitCode.Usage, "--nodes must be 1 to 20", "up", "--nodes", "99")]
    [InlineData(ExitCode.Usage, "--policy must be siblings, lww or strong", "up", "--policy", "exact")]
    [InlineData(ExitCode.Usage, "--sites must be 2 to 5", "up", "--sites", "1")]
    [InlineData(ExitCode.Usage, "3 sites need at least 3 nodes", "up", "--sites", "3", "--nodes", "2")]
    [InlineData(ExitCode.Usage, "Create the cluster with --sites 3", "up", "--delay", "40ms")]
    [InlineData(ExitCode.Usage, "is not a valid delay", "up", "--sites", "3", "--delay", "40")]
    [InlineData(ExitCode.Usage, "from 0ms to 1000ms", "up", "--sites", "3", "--jitter", "1001ms")]
    [InlineData(ExitCode.Usage, "one for each of a-b, a-c, b-c", "up", "--sites", "3", "--delay", "1ms,2ms")]
    public async Task A_failure_is_reported_in_JSON_too(int exitCode, string words, params string[] arguments)
    {
        var (code, output, errors) = await Kv([.. arguments, "--json", "--data", Nowhere]);

        Assert.Equal(exitCode, code);
        var answer = JsonSerializer.Deserialize<JsonElement>(output);
        Assert.Equal("refused", answer.GetProperty("outcome").GetString());
        Assert.Equal(exitCode, answer.GetProperty("exit_code").GetInt32());
        Assert.Contains(words, answer.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Contains(words, errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("upgrade")]
    [InlineData("dump")]
    [InlineData("status", "--data")]
    public async Task An_empty_path_is_a_usage_error(params string[] arguments)
    {
        var (code, _, errors) = await Kv([.. arguments, ""]);

        Assert.Equal(ExitCode.Usage, code);
        Assert.StartsWith("kv: a path is empty", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_the_JSON_flag_a_failure_prints_nothing_on_standard_output()
    {
        var (code, output, errors) = await Kv("status", "--data", Nowhere);

        Assert.Equal((ExitCode.NothingThere, ""), (code, output));
        Assert.StartsWith("kv: there is no cluster", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Commands_that_verify_files_print_each_line_as_JSON()
    {
        var (code, output, _) = await Kv("verify", Nowhere, "--json");

        Assert.Equal(ExitCode.Failed, code);
        var lines = output.TrimEnd('\n').Split('\n')
            .Select(line => JsonSerializer.Deserialize<JsonElement>(line).GetProperty("text").GetString());
        Assert.Equal("damaged: see above. Nothing was changed.", lines.Last());
    }

    [Fact]
    public async Task A_folder_that_cannot_be_created_is_reported_without_a_stack_trace()
    {
        var file = Path.GetTempFileName();
        var (code, _, errors) = await Kv("cert", "ca", "--out", Path.Combine(file, "tls"));
        File.Delete(file);

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains(file, errors, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", errors, StringComparison.Ordinal);
    }

    /// <summary>Runs kv in this process. It replaces the console's streams, so callers must be in this collection.</summary>
    internal static async Task<(int Code, string Output, string Errors)> Kv(params string[] arguments)
    {
        var output = Console.Out;
        var errors = Console.Error;
        using StringWriter written = new(), complained = new();
        Console.SetOut(written);
        Console.SetError(complained);
        try
        {
            return (await Program.Main(arguments), written.ToString(), complained.ToString());
        }
        finally
        {
            Console.SetOut(output);
            Console.SetError(errors);
        }
    }
}

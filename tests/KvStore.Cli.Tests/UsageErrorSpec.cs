namespace KvStore.Cli;

/// <summary>An invalid command line gets one line that says what was probably meant.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class UsageErrorSpec
{
    [Theory]
    [InlineData("stauts", "there is no command 'stauts'. Did you mean stats or status?", " --help")]
    [InlineData("set a b", "there is no command 'set'. Did you mean put?", " --help")]
    [InlineData("GET a", "there is no command 'GET'. Did you mean get?", " --help")]
    [InlineData("frobnicate", "there is no command 'frobnicate'. Nothing", " --help")]
    [InlineData("bucket ls", "there is no command 'ls'. Did you mean list?", " bucket --help")]
    [InlineData("cert", "cert needs a command: ca", " cert --help")]
    [InlineData("up --detatch", "there is no option '--detatch'. Did you mean --detach?", " up --help")]
    [InlineData("put fruit", "Required argument missing", " put --help")]
    [InlineData("down now", "Unrecognized command or argument 'now'.", " down --help")]
    public async Task The_error_names_the_mistake_and_the_help(string line, string words, string help)
    {
        var (code, output, errors) = await JsonOutputSpec.Kv(line.Split(' '));

        Assert.Equal((ExitCode.Usage, ""), (code, output));
        var error = Assert.Single(errors.TrimEnd().Split('\n'));
        Assert.StartsWith($"kv: {words}", error, StringComparison.Ordinal);
        Assert.EndsWith($"Nothing was done. See {Installation.Kv}{help}.", error, StringComparison.Ordinal);
    }
}

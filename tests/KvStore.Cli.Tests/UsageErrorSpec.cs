using System.CommandLine;
using KvStore.Cli.Commands;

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
    [InlineData("put fruit", "Required argument 'value' missing", " put --help")]
    [InlineData("up --nodes 3.5", "--nodes must be 1 to 20.", " up --help")]
    [InlineData("up --port-offset x", "--port-offset must be 0 to 50000.", " up --help")]
    [InlineData("down now", "Unrecognized command or argument 'now'.", " down --help")]
    [InlineData("put caf\uFFFD v", "an argument is not valid UTF-8. Give such a key with --hex", " put --help")]
    [InlineData("export --match caf\uFFFD*", "an argument is not valid UTF-8.", " export --help")]
    [InlineData("put k --if-absnt", "there is no option '--if-absnt'. Did you mean --if-absent? If it is meant", " put --help")]
    [InlineData("backup --folow", "there is no option '--folow'. Did you mean --follow?", " backup --help")]
    [InlineData("put k -h", "'-h' shows the help only without arguments.", " put --help")]
    [InlineData("bucket create --sloppy off", "--sloppy must be true or false, not 'off'.", " bucket create --help")]
    [InlineData("account create --manage-tables no", "--manage-tables must be true or false", " account create --help")]
    [InlineData("put k v --ttl 1,5", "--ttl must be a number without a comma", " put --help")]
    [InlineData("get k --timeout 0,5", "--timeout must be a number without a comma", " get --help")]
    public async Task The_error_names_the_mistake_and_the_help(string line, string words, string help)
    {
        var (code, output, errors) = await JsonOutputSpec.Kv(line.Split(' '));

        Assert.Equal((ExitCode.Usage, ""), (code, output));
        var error = Assert.Single(errors.TrimEnd().Split('\n'));
        Assert.StartsWith($"kv: {words}", error, StringComparison.Ordinal);
        Assert.EndsWith($"Nothing was done. See {Installation.Kv}{help}.", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("x")]
    [InlineData("")]
    [InlineData("99999999999999999999")]
    public void No_value_of_any_option_makes_the_parser_throw(string value)
    {
        var root = AllCommands.Create();
        var lines = LinesWithOneOption(root, [])
            .SelectMany(line => new[] { line, [.. line, value], [.. line, value, line[^1], value] });

        Assert.All(lines, line => Assert.Null(Record.Exception(() => root.Parse(line))));
    }

    private static IEnumerable<string[]> LinesWithOneOption(Command command, string[] path) => command.Options
        .Select(string[] (option) => [.. path, option.Name])
        .Concat(command.Subcommands.SelectMany(child => LinesWithOneOption(child, [.. path, child.Name])));
}

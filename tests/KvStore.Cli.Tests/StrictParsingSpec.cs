using KvStore.Cli.Backups;
using KvStore.Cli.Commands;
using KvStore.Cli.Help;

namespace KvStore.Cli;

/// <summary>A command works with the arguments that were typed, or refuses them.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class StrictParsingSpec
{
    [Fact]
    public async Task An_argument_that_begins_with_an_at_sign_names_no_file()
    {
        await using var node = await CommandNode.Start();
        await File.WriteAllTextAsync(node.PathOf("alice"), "handle");
        var word = $"@{node.PathOf("alice")}";

        await node.Kv($"put handle {word}");
        await node.Kv($"delete {word}");

        Assert.EndsWith(word, node.Ask("default", "GET handle"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Values_that_resemble_options_are_stored()
    {
        await using var node = await CommandNode.Start();
        foreach (var value in new[] { "/h", "/?", "-5", "-hello", "-----BEGIN", "1,5" })
        {
            await node.Kv($"put k {value}");
            Assert.EndsWith($"\n{value}", node.Ask("default", "GET k"), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("put k -- --if-absnt")]
    [InlineData("put -- k -h")]
    [InlineData("put --if-absent k off")]
    [InlineData("bucket create --sloppy false carts")]
    [InlineData("account alter app --manage-tables")]
    [InlineData("put -h")]
    [InlineData("console kv status --verbose")]
    public void An_unambiguous_line_is_accepted(string line)
    {
        var parsed = AllCommands.Create().Parse(line, StrictParsing.Literally);

        Assert.Empty(parsed.Errors);
        Assert.Null(StrictParsing.MistakeIn(parsed));
    }

    [Theory]
    [InlineData("status --node http://app:secret@127.0.0.1:1")]
    [InlineData("status --node app:secret@127.0.0.1")]
    [InlineData("console app:secret@127.0.0.1:1")]
    public async Task An_address_with_credentials_is_refused_and_not_repeated(string line)
    {
        var (code, _, errors) = await JsonOutputSpec.Kv(line.Split(' '));

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("KV_USER", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", errors, StringComparison.Ordinal);
    }
}

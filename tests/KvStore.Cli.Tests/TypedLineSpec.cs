using KvStore.Cli.Backups;

namespace KvStore.Cli;

/// <summary>A command works with the arguments that were typed, or refuses them.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class TypedLineSpec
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
}

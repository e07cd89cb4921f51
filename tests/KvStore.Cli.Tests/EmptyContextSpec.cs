using System.Text.Json;
using KvStore.Cli.Backups;
using KvStore.Cli.Output;

namespace KvStore.Cli;

/// <summary>The context of a key that was never written covers no value, so a write with it must replace none.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class EmptyContextSpec
{
    [Fact]
    public async Task A_value_that_was_written_after_the_read_survives_a_delete_and_a_put()
    {
        await using var node = await CommandNode.Start();
        var context = JsonElement.Parse(await node.Kv("get cart --json", ExitCode.Absent)).Text("context");
        await node.Kv($"delete cart --context {context}");
        node.Ask("default", "SET cart milk");

        await node.Kv($"delete cart --context {context}", expected: null);
        await node.Kv($"put cart tea --context {context}");

        var values = JsonElement.Parse(await node.Kv("get cart --json")).Items("values");
        Assert.Equal(["milk", "tea"], values.Select(value => value.Text("text")).Order());
    }
}

using System.Text.RegularExpressions;

namespace KvStore.EndToEnd;

/// <summary>
/// Runs the first program of each section of docs/clients/languages.md, unchanged except for the ports. eng/install-test-tools
/// installs the dependencies.
/// </summary>
[Collection(nameof(OneNode))]
[Trait("Part", "programs")]
public sealed partial class ClientPagesSpec(OneNode node)
{
    [Theory]
    [InlineData("Python", "/usr/bin/python3", "fruit.py")]
    [InlineData("Node.js", "node", "fruit.mjs")]
    [InlineData("Java", "java", "Fruit.java")]
    public async Task The_program_writes_and_reads_though_its_first_nodes_are_down(string heading, string runner, string name)
    {
        var cluster = node.Cluster;
        var page = await File.ReadAllTextAsync(Path.Combine(Programs.Root, "docs", "clients", "languages.md"));
        var section = page.Split("\n## ").Single(text => text.StartsWith($"{heading}\n", StringComparison.Ordinal));
        var program = Program().Match(section).Groups[1].Value;
        // The running node takes the place of the page's third node.
        program = Port().Replace(
            program, port => $"{(port.Value[0] == '6' ? cluster.RespPort(3) : cluster.HttpPort(3)) - (port.Value[^1] - '0')}");
        var file = Path.Combine(Programs.Root, "artifacts", "real-clients", name);
        await File.WriteAllTextAsync(file, program);
        Assert.Equal("OK", await cluster.Redis(1, "SET", "fruit", "pear"));

        var ended = await Programs.Run(runner, [file]);

        Assert.True(ended is { ExitCode: 0, Output: "apple" }, $"{ended}");
        Assert.Equal("apple", await cluster.Redis(1, "GET", "fruit"));
    }

    [GeneratedRegex("^```[a-z]+\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Program();

    [GeneratedRegex(@"\b(638|808)[012]\b")]
    private static partial Regex Port();
}

using System.Text.RegularExpressions;

namespace KvStore.Containers;

/// <summary>A page of the manual, whose commands the tests run as they are written.</summary>
internal sealed partial class ManualPage(string text)
{
    public static ManualPage Named(string name) => new(File.ReadAllText(Path.Combine(Programs.Root, "docs", "operations", name)));

    /// <summary>Returns the only code block that contains a text. Of a block with prompts, it returns the commands.</summary>
    public string Block(string part)
    {
        var block = Assert.Single(
            Fence().Matches(text).Select(match => match.Groups[1].Value), one => one.Contains(part, StringComparison.Ordinal));
        var commands = block.Split('\n').Where(line => line.StartsWith("$ ", StringComparison.Ordinal)).ToList();
        return commands.Count == 0 ? block : string.Join('\n', commands.Select(line => line[2..]));
    }

    [GeneratedRegex("^```[a-z]*\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();
}

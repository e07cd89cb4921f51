using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>Checks that the messages in docs/reference/log-messages.md exist in the program.</summary>
public sealed partial class TroubleshootingSpec
{
    /// <summary>Messages that come from Akka.NET.</summary>
    private static readonly string[] OfAkka =
        ["Tried to associate with unreachable remote address", "Marking node(s) as UNREACHABLE"];

    [Fact]
    public void Every_message_in_the_troubleshooting_guide_is_in_the_sources()
    {
        var sources = string.Join(
            '\n', Repository.FilesUnder("src", ".cs").Select(file => Joined().Replace(Repository.Text(file), "")));
        var messages = Repository.Lines("docs/reference/log-messages.md")
            .Select(line => FirstColumn().Match(line).Value)
            .SelectMany(column => Code().Matches(column)).Select(code => code.Groups[1].Value).Except(OfAkka).ToList();
        Assert.True(messages.Count > 20, $"{messages.Count} are too few to be all");
        Repository.AssertNone(
            from message in messages
            from part in Placeholder().Split(message)
            where !sources.Contains(part.Trim(), StringComparison.Ordinal)
            select $"{message}: {part.Trim()}",
            "No source says this:");
    }

    /// <summary>Matches the concatenation of a string that continues on the next line.</summary>
    [GeneratedRegex(@"""\s*\+\s*\$?""")]
    private static partial Regex Joined();

    [GeneratedRegex(@"^\| `[^|]*")]
    private static partial Regex FirstColumn();

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();

    /// <summary>Matches placeholders: "...", and words in capital letters.</summary>
    [GeneratedRegex(@"\[?\.\.\.\]?|\b[A-Z]+\b|\bn\b")]
    private static partial Regex Placeholder();
}

using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Packages;

/// <summary>Something that a page tells its reader to do.</summary>
internal abstract partial record PageStep
{
    /// <summary>Added to the page's ports, which may be in use. No other test of this project has the resulting ones.</summary>
    private const int PortOffset = Readme.PortOffset + 300;

    /// <summary>Returns a step for each block of C# and each command of some Markdown, so that no block goes untested.</summary>
    public static IEnumerable<PageStep> In(string markdown)
    {
        var moved = Port().Replace(markdown, port => $"{int.Parse(port.Value, CultureInfo.InvariantCulture) + PortOffset}");
        var end = 0;
        foreach (Match block in Fence().Matches(moved))
        {
            var introduction = moved[end..block.Index];
            var text = block.Groups["text"].Value;
            end = block.Index + block.Length;
            if (block.Groups["language"].Value == "csharp")
            {
                yield return new SaveFile(Assert.Single(FileName().Matches(introduction)).Groups[1].Value, text);
                continue;
            }
            Assert.StartsWith("$ ", text, StringComparison.Ordinal);
            foreach (var command in $"\n{text}".Split("\n$ ", StringSplitOptions.RemoveEmptyEntries))
            {
                var lines = command.Split('\n', StringSplitOptions.RemoveEmptyEntries);
                yield return new Command(lines[0], lines[1..]);
            }
        }
    }

    [GeneratedRegex("^```(?<language>[a-z]*)\n(?<text>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();

    [GeneratedRegex(@"Save\sthis\sas\s`([^`]+)`")]
    private static partial Regex FileName();

    [GeneratedRegex(@"\b[458]10[0-3]\b")]
    private static partial Regex Port();

    /// <summary>A file to save in the terminal's current directory.</summary>
    public sealed record SaveFile(string Name, string Text) : PageStep;

    /// <summary>A command line, and the output that the page shows for it, in which "..." stands for any text.</summary>
    public sealed record Command(string Line, IReadOnlyList<string> Shown) : PageStep
    {
        /// <summary>Returns whether the output has every line that the page shows.</summary>
        public bool Matches(IReadOnlyList<string> output) => Shown.All(shown =>
        {
            var pattern = string.Join(".*", shown.Split("...").Select(Regex.Escape));
            return output.Any(line => Regex.IsMatch(line, $"^{pattern}$"));
        });
    }
}

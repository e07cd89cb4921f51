using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Packages;

/// <summary>
/// Extracts the commands of the install page and the programs of the readmes, so that tests can run them as a reader would.
/// </summary>
internal static partial class Readme
{
    /// <summary>Added to all ports, because the default ones may be in use.</summary>
    public const int PortOffset = 7_000;

    private static readonly string Text = File.ReadAllText(Path.Combine(FreshUser.Repository, "README.md"));

    private static readonly string Install = File.ReadAllText(Path.Combine(FreshUser.Repository, "docs", "start", "install.md"));

    /// <summary>The README's command line that installs kv.</summary>
    public static string InstallCommand =>
        Text.Split('\n').Single(line => line.StartsWith("$ ./kv install", StringComparison.Ordinal))[2..];

    /// <summary>The packages in the table of the install page, which are all but the tool.</summary>
    public static IReadOnlyList<string> Libraries => [.. PackageRow().Matches(Install).Select(row => row.Groups[1].Value)];

    /// <summary>Returns the command lines of the block that contains the given one.</summary>
    public static IReadOnlyList<string> Commands(string one) =>
        [.. Block(Install, one).Split('\n').Where(line => line.StartsWith("$ ", StringComparison.Ordinal))
            .Select(line => Moved(line[2..]))];

    /// <summary>The program in the readme of that package.</summary>
    public static string Program(string package)
    {
        var program = Block(
            File.ReadAllText(Path.Combine(FreshUser.Repository, "src", package, "PACKAGE.md")), $"#:package {package}@");
        // The README repeats the client's program. Its embedded program is its own, and TutorialSpec runs it.
        if (package == "KvStore.Client") Assert.Equal(program, Block(Text, $"#:package {package}@"));
        return Moved(program);
    }

    /// <summary>Returns the code block of a page that contains a text.</summary>
    public static string BlockOf(string page, string part) =>
        Block(File.ReadAllText(Path.Combine(FreshUser.Repository, page)), part);

    private static string Block(string text, string part) =>
        Fence().Matches(text).Select(match => match.Groups[1].Value)
            .Single(block => block.Contains(part, StringComparison.Ordinal));

    private static string Moved(string text) =>
        Port().Replace(text, match => $"{int.Parse(match.Value, CultureInfo.InvariantCulture) + PortOffset}")
            .Replace("kv up", $"kv up --port-offset {PortOffset}", StringComparison.Ordinal);

    [GeneratedRegex("^```[a-z]*\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();

    [GeneratedRegex(@"^\| \[(KvStore\.[\w.]+)\]", RegexOptions.Multiline)]
    private static partial Regex PackageRow();

    [GeneratedRegex(@"\b(4053|6380|6382)\b")]
    private static partial Regex Port();
}

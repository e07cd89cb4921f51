using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>Keeps what depends on the operating system in the files that docs/internals/portability.md lists.</summary>
public sealed partial class PortabilitySpec
{
    private const string Page = "docs/internals/portability.md";

    [Fact]
    public void Only_the_listed_files_depend_on_the_operating_system()
    {
        var page = Repository.Text(Page);
        Repository.AssertNone(
            from file in Repository.FilesUnder("src", ".cs").Concat(Repository.FilesUnder("examples", ".cs"))
            where !page.Contains($"`{Path.GetFileNameWithoutExtension(file)}`", StringComparison.Ordinal)
            from line in Repository.Lines(file).Index()
            where SystemSpecific().IsMatch(line.Item) && !line.Item.TrimStart().StartsWith("//", StringComparison.Ordinal)
            select $"{file}:{line.Index + 1}: {line.Item.Trim()}",
            $"Use portable code, or handle Linux, macOS and Windows and list the file in {Page}:");
    }

    [Fact]
    public void Every_file_can_be_checked_out_on_Windows_and_macOS() =>
        Repository.AssertNone(
            Repository.Files.GroupBy(file => file, StringComparer.OrdinalIgnoreCase)
                .Where(same => same.Distinct().Count() > 1 || ReservedName().IsMatch(same.Key)).Select(same => same.Key),
            "These names are reserved, or differ from another only in case:");

    [GeneratedRegex(@"(Library|Dll)Import|NativeLibrary\.|IsLinux\(|OSPlatform\.Linux|UsesLinuxCalls|\(PosixSignal\)"
        + @"|UnixSignals\.Send|UnixDomainSocket|RawSocketOption|PosixCalls\.|\.Errno (==|!=|is)"
        + @"|""/(proc|sys|dev|bin|usr|etc|tmp|var)[/""]|Process(\.Start|StartInfo)\(""")]
    private static partial Regex SystemSpecific();

    [GeneratedRegex(@"[<>:|?*]|[. ](/|$)|(^|/)(con|prn|aux|nul|com\d|lpt\d)([./]|$)", RegexOptions.IgnoreCase)]
    private static partial Regex ReservedName();
}

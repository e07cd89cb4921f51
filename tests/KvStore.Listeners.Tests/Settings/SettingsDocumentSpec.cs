using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using KvStore.Node.Settings;

namespace KvStore.Listeners.Tests.Settings;

/// <summary>docs/reference/settings.md has every setting of the store, with its default.</summary>
public sealed partial class SettingsDocumentSpec
{
    [Fact]
    public void The_manual_lists_every_setting_with_its_default() =>
        Assert.Equal(
            KnownSettings.All.Select(path => $"{path} = {DefaultOf(path)}").Order(StringComparer.Ordinal),
            Rows().Order(StringComparer.Ordinal));

    private static string DefaultOf(string path) => ConfigurationFiles.Reference.GetString(path) ?? "";

    private static IEnumerable<string> Rows() =>
        from line in File.ReadLines(Document())
        let row = Row().Match(line)
        where row.Success
        select $"{row.Groups[1].Value} = {Nothing().Replace(row.Groups[2].Value, "")}";

    private static string Document([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "reference", "settings.md");

    [GeneratedRegex(@"^\| `(kv-store\.[^`]+)` \| `([^`]+)` \|")]
    private static partial Regex Row();

    /// <summary>An empty text and an empty list.</summary>
    [GeneratedRegex(@"^(""""|\[\])$")]
    private static partial Regex Nothing();
}

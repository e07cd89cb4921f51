using Akka.Configuration;
using Akka.Configuration.Hocon;
using KvStore.Core;

namespace KvStore.Node.Settings;

/// <summary>
/// The valid settings, which are those in hocon/reference.conf. Any other key under <c>kv-store</c> is probably a typo, so it is
/// an error.
/// </summary>
internal static class KnownSettings
{
    public const string Section = "kv-store";

    /// <summary>The subsections that Akka.NET reads.</summary>
    private static readonly string[] OfTheRuntime =
    [
        StorageSettings.WriterDispatcher, StorageSettings.ReaderDispatcher, StorageSettings.QueryDispatcher,
        StorageSettings.ScanDispatcher, StorageSettings.ImageDispatcher,
    ];

    /// <summary>Every setting of the section, with its whole path.</summary>
    public static IReadOnlyList<string> All { get; } =
        [.. PathsOf(ConfigurationFiles.Reference).Where(path => !IsOfTheRuntime(path))];

    /// <summary>Reports an error for each unknown key in the section, and for a misspelled section.</summary>
    /// <param name="own">The node's configuration, without defaults.</param>
    /// <param name="reader">The reader that collects the errors.</param>
    public static void RefuseOthers(Config own, SettingsReader reader)
    {
        foreach (var name in own.Root.GetObject().Items.Keys.Where(IsSlip))
            reader.Mistake(name, $"is not a section. Use {Section}");
        RefuseUnknown(own, reader);
    }

    /// <summary>Like <see cref="RefuseOthers"/>, for an application, whose own sections may have any name.</summary>
    public static void RefuseUnknown(Config config, SettingsReader reader)
    {
        foreach (var path in PathsOf(config).Where(path => !All.Contains(path) && !IsOfTheRuntime(path)))
            reader.Mistake(path, $"is not a setting{Meant(path)}");
    }

    /// <summary>The paths of all values under the section.</summary>
    internal static IEnumerable<string> PathsOf(Config config) =>
        config.HasPath(Section) && config.GetValue(Section) is { } section && section.IsObject()
            ? PathsOf(section.GetObject(), Section)
            : [];

    private static IEnumerable<string> PathsOf(HoconObject section, string path) => section.Items.SelectMany(item =>
        item.Value.IsObject() ? PathsOf(item.Value.GetObject(), $"{path}.{item.Key}") : [$"{path}.{item.Key}"]);

    /// <summary>Whether Akka.NET or the console reads it.</summary>
    internal static bool IsOfTheRuntime(string path) => !path.StartsWith(Section + ".", StringComparison.Ordinal)
        || OfTheRuntime.Any(free => path == free || path.StartsWith(free + ".", StringComparison.Ordinal));

    private static bool IsSlip(string name) => name != Section && EditDistance.Between(name, Section) <= 2;

    /// <summary>Returns a hint that names the setting that was probably intended.</summary>
    private static string Meant(string path)
    {
        // With more edits, the nearest name is often that of an unrelated setting.
        const int farthest = 2;
        var nearest = All.MinBy(known => EditDistance.Between(known, path))!;
        if (EditDistance.Between(nearest, path) <= farthest) return $". Use {nearest}";

        // The setting may be in another section. An ending that several settings have, such as .port, would name a wrong one.
        for (var dot = path.IndexOf('.', StringComparison.Ordinal); dot >= 0; dot = path.IndexOf('.', dot + 1))
        {
            var ending = path[dot..];
            var alike = All.Where(known => known.EndsWith(ending, StringComparison.Ordinal)).ToList();
            if (alike.Count == 1) return $". Use {alike[0]}";
        }
        return ". hocon/reference.conf has all settings, and CHANGELOG.md the renamed ones";
    }
}

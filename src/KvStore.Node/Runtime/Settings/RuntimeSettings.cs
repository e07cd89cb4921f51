using Akka.Cluster;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Remote;

namespace KvStore.Node.Settings;

/// <summary>
/// Validates the settings that Akka.NET and the console read. Most invalid values would end the process without naming the
/// setting. A setting whose default is a flag or a quantity must be one of the two, and a section must be a section. The rest is
/// left to those libraries.
/// </summary>
internal static class RuntimeSettings
{
    private static readonly string[] Levels = ["DEBUG", "INFO", "WARNING", "ERROR", "OFF"];

    /// <summary>
    /// Sets of allowed values. A setting whose default is in a set must be in that set or be a type name. An invalid value would
    /// surface only later, when a component fails to start.
    /// </summary>
    private static readonly string[][] Choices =
    [
        [
            "default-executor", "fork-join-executor", "thread-pool-executor", "task-executor", "channel-executor",
            "current-context-executor",
        ],
        ["Dispatcher", "TaskDispatcher", "PinnedDispatcher", "ForkJoinDispatcher", "SynchronizedDispatcher"],
        ["ddata", "persistence"],
    ];

    private static readonly Lazy<HoconObject> Defaults = new(() => ConfigurationFiles.Reference
        .WithFallback(ConfigurationFactory.FromResource("Akka.Cluster.Configuration.Cluster.conf", typeof(Cluster).Assembly))
        .WithFallback(
            ConfigurationFactory.FromResource("Akka.Remote.Configuration.Remote.conf", typeof(RemoteActorRefProvider).Assembly))
        .WithFallback(ConfigurationFactory.Default()).Root.GetObject());

    /// <summary>Normalizes the settings in place and removes the invalid ones. Returns those with their errors.</summary>
    public static IReadOnlyList<(string Path, string Mistake)> Tidy(Config given)
    {
        var mistakes = new List<(string, string)>();
        if (!given.IsEmpty) Tidy(given.Root.GetObject(), Defaults.Value, "", mistakes);
        return mistakes;
    }

    private static void Tidy(HoconObject given, HoconObject defaults, string above, List<(string, string)> mistakes)
    {
        foreach (var (key, value) in given.Items.ToList())
        {
            var path = above + key;
            if (!defaults.Items.TryGetValue(key, out var usual)) continue;
            if (usual.IsObject() && value.IsObject()) Tidy(value.GetObject(), usual.GetObject(), path + ".", mistakes);
            else if (MistakeIn(path, value, usual) is { } mistake)
            {
                mistakes.Add((path, mistake));
                given.Items.Remove(key);
            }
        }
    }

    private static string? MistakeIn(string path, HoconValue value, HoconValue usual)
    {
        // A dispatcher's section may be the name of another dispatcher.
        if (usual.IsObject()) return path.EndsWith("dispatcher", StringComparison.Ordinal) ? null : "is a section, not a value";
        if (!KnownSettings.IsOfTheRuntime(path) || RemotingSettings.Ports.Contains(path) || !value.IsString()) return null;
        if (usual.Values is [HoconArray]) MakeList(value);
        if (!usual.IsString()) return null;
        var text = value.GetString() ?? "";
        var standard = usual.GetString() ?? "";
        if (Levels.Contains(standard)) return MistakeInLevel(value, text);
        if (Choices.FirstOrDefault(words => words.Contains(standard)) is { } choice)
            return choice.Contains(text) || text.Contains('.', StringComparison.Ordinal)
                ? null
                : $"'{text}' is none of {string.Join(", ", choice)}";
        if (!SettingValueParser.IsQuantity(standard)) return null;
        if (!SettingValueParser.IsQuantity(text))
            return $"cannot be read: '{text}' is not a number, a duration, a size, on or off. The default is {standard}";
        var plain = SettingValueParser.Flag(text) is { } flag ? flag ? "on" : "off" : SettingValueParser.Quantity(text);
        if (plain != text) value.NewValue(new HoconLiteral { Value = plain });
        return null;
    }

    /// <summary>Converts a string to a list, because Akka.NET silently reads a string as an empty list.</summary>
    private static void MakeList(HoconValue value)
    {
        var list = new HoconArray();
        list.AddRange(SettingsReader.TextsOf(value).Select(HoconSettings.TextOf));
        value.NewValue(list);
    }

    private static string? MistakeInLevel(HoconValue value, string text)
    {
        if (text.Equals("warn", StringComparison.OrdinalIgnoreCase)) value.NewValue(new HoconLiteral { Value = "WARNING" });
        else if (!Levels.Contains(text.ToUpperInvariant())) return $"'{text}' is none of {string.Join(", ", Levels)}";
        return null;
    }
}

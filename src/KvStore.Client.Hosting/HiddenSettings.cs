using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;

namespace KvStore.Hosting;

/// <summary>
/// Finds the settings of one section that have no effect. HOCON that is appended after a method such as <c>WithKvStore</c> ranks
/// below the defaults that the method has added, so a password or a bucket in it would be ignored without an error. Immutable.
/// <para>Invariant: a setting that an option or other HOCON overrides is not hidden, and neither is a copy of defaults.</para>
/// </summary>
/// <param name="method">The name of the method that adds the defaults.</param>
/// <param name="section">The path of the section.</param>
/// <param name="defaults">Each set of defaults that the method adds.</param>
internal sealed class HiddenSettings(string method, string section, params Config[] defaults)
{
    private readonly string _boundary = $"kv-store-hosting.above-defaults.{section}";

    private readonly List<Dictionary<string, string>> _defaults = [.. defaults.Select(config => SettingsIn(config, section))];

    /// <summary>Call it right after the defaults are added. It marks which layers of the configuration come later.</summary>
    public void MarkEndOfDefaults(AkkaConfigurationBuilder builder) =>
        builder.AddHocon(ConfigurationFactory.ParseString($"{_boundary} = on"), HoconAddMode.Append);

    /// <summary>Like <see cref="MarkEndOfDefaults"/>, and fails the host's start if a setting is hidden.</summary>
    public void Forbid(AkkaConfigurationBuilder builder)
    {
        MarkEndOfDefaults(builder);
        builder.StartActors((ActorSystem system, IActorRegistry _) =>
        {
            var mistakes = PathsIn(system.Settings.Config).Select(Describe).ToList();
            if (mistakes.Count > 0) throw new ConfigurationException($"{string.Join(". ", mistakes)}.");
        });
    }

    public IEnumerable<string> PathsIn(Config config)
    {
        var effective = SettingsIn(config, section);
        return LayersBelowDefaults(config).SelectMany(OwnSettingsIn)
            .Where(setting => effective.TryGetValue(setting.Key, out var value) && value != setting.Value
                && _defaults.Exists(set => Has(set, setting.Key, value)))
            .Select(setting => setting.Key).Distinct();
    }

    /// <summary>Returns the error for a hidden setting. It omits the value, which may be a password.</summary>
    public string Describe(string path) =>
        $"{path} has no effect, because its HOCON was appended after {method} and ranks below the defaults. "
        + $"Add that HOCON before {method}, or with HoconAddMode.Prepend";

    private static bool Has(Dictionary<string, string> settings, string path, string value) =>
        settings.GetValueOrDefault(path) == value;

    private static Dictionary<string, string> SettingsIn(Config config, string section) =>
        config.GetValue(section) is { } value ? Leaves(section, value).ToDictionary() : [];

    private static IEnumerable<KeyValuePair<string, string>> Leaves(string path, HoconValue value) => value.IsObject()
        ? value.GetObject().Items.SelectMany(item => Leaves($"{path}.{item.Key}", item.Value))
        : [new(path, TextOf(value))];

    private static string TextOf(HoconValue value) => value.GetString() switch
    {
        "true" or "yes" => "on",
        "false" or "no" => "off",
        { } text => text,
        null => string.Join(',', value.GetArray().Select(TextOf)),
    };

    /// <summary>Returns the settings of a layer, without those that it has only because it includes the defaults.</summary>
    private IEnumerable<KeyValuePair<string, string>> OwnSettingsIn(Config layer)
    {
        var settings = SettingsIn(new Config(new HoconRoot(layer.Root)), section);
        var included = _defaults.FindAll(set => set.Keys.All(settings.ContainsKey));
        return settings.Where(setting => !included.Exists(set => Has(set, setting.Key, setting.Value)));
    }

    /// <summary>The application may have added the defaults itself, above the boundary.</summary>
    private IEnumerable<Config> LayersBelowDefaults(Config config)
    {
        var paths = _defaults.SelectMany(set => set.Keys).ToList();
        for (var layer = config; layer is not null; layer = layer.Fallback)
            if (!layer.HasPath(_boundary) || !paths.TrueForAll(layer.HasPath)) yield return layer;
    }
}

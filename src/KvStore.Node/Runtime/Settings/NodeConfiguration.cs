using Akka.Configuration;

namespace KvStore.Node.Settings;

/// <summary>
/// A node's configuration and the origin of each setting. In order of precedence: the command line (<c>--set PATH=VALUE</c>),
/// environment variables (<see cref="EnvironmentSettings"/>), the node's file with its includes, hocon/reference.conf, and
/// Akka.NET's defaults.
/// </summary>
internal sealed class NodeConfiguration
{
    private readonly List<Layer> _layers;

    private NodeConfiguration(List<Layer> layers, Config derived)
    {
        _layers = layers;
        // An empty Config cannot have an empty fallback.
        IEnumerable<Config> all =
            [.. layers.Select(layer => layer.Config), derived, ConfigurationFiles.Reference, ConfigurationFactory.Default()];
        Settings = all.Where(config => !config.IsEmpty).Aggregate((above, below) => above.WithFallback(below));
    }

    /// <summary>The merged configuration for the actor system.</summary>
    public Config Settings { get; }

    /// <summary>One-line notices about settings that are valid but may be surprising.</summary>
    public IReadOnlyList<string> Remarks { get; private init; } = [];

    /// <summary>The sources of the settings, for the startup banner: "n1.conf, 2 environment variables".</summary>
    public string Sources => _layers.Count == 0 ? "defaults" : string.Join(", ", _layers.Select(layer => layer.Name));

    /// <param name="file">The node's file, or null.</param>
    /// <param name="environment">The process's environment variables.</param>
    /// <param name="given">The PATH=VALUE arguments of the command line. The last one for a path wins.</param>
    /// <exception cref="SettingsException">A source is missing or is not valid HOCON. The message gives the error and its
    /// location.</exception>
    public static NodeConfiguration Load(
        string? file, IEnumerable<KeyValuePair<string, string>> environment, IReadOnlyList<string> given)
    {
        var layers = new List<Layer>();
        var mistakes = new List<string>();
        var variables = environment.ToDictionary();
        Add(layers, Given(given, mistakes), "of the command line", mistakes);
        var service = EnvironmentSettings.ServiceIn(variables);
        mistakes.AddRange(EnvironmentSettings.Contradictions(variables));
        mistakes.AddRange(EnvironmentSettings.Misspellings(variables));
        Add(layers,
            EnvironmentSettings.Of(service is null ? variables : variables.Where(variable => variable.Key != "CLUSTER_PORT")),
            "environment variables", mistakes);
        if (file is not null)
        {
            try
            {
                var own = ConfigurationFiles.Own(file, variables.GetValueOrDefault);
                layers.Add(new Layer(own.ToConfig(), Path.GetFileName(file), PlacesOf(own, file)));
            }
            catch (SettingsException problem)
            {
                mistakes.AddRange(problem.Mistakes);
            }
        }
        if (mistakes.Count > 0) throw new SettingsException(mistakes);
        return new NodeConfiguration(layers, Config.Empty)
        {
            Remarks = service is null
                ? []
                : [$"environment variable CLUSTER_PORT: '{service}' is the address of a service called 'cluster', "
                    + "set by the container's host. It was ignored. The port of remoting is akka.remote.dot-netty.tcp.port"],
        };
    }

    /// <summary>Returns a copy with derived Akka.NET settings added. Explicit settings take precedence over them.</summary>
    public NodeConfiguration With(Config derived) => new(_layers, derived);

    /// <summary>
    /// Returns a reader that knows each setting's origin, and already holds the errors for unknown and rejected settings.
    /// </summary>
    public SettingsReader NewReader()
    {
        var reader = new SettingsReader(Settings, Where);
        foreach (var layer in _layers)
        {
            KnownSettings.RefuseOthers(layer.Config, reader);
            foreach (var (path, mistake) in layer.Refused) reader.Mistake(path, mistake);
        }
        return reader;
    }

    /// <summary>Returns the location at which a path was set, or null for a default or an unknown location.</summary>
    public string? Where(string path) => _layers.FirstOrDefault(layer => layer.Has(path))?.PlaceOf(path);

    /// <summary>The unvalidated values that were set for Akka.NET, with their locations.</summary>
    public IReadOnlyList<string> Unchecked =>
    [
        .. from layer in _layers
           from place in layer.Places
           where KnownSettings.IsOfTheRuntime(place.Path) && !RemotingSettings.Ports.Contains(place.Path)
               && !place.Path.StartsWith("petabridge", StringComparison.Ordinal) && layer.Config.GetValue(place.Path) is { } value
               && !value.IsObject()
           select place.Place.EndsWith(place.Path, StringComparison.Ordinal) ? place.Place : $"{place.Place}: {place.Path}",
    ];

    private static List<SettingOverride> Given(IReadOnlyList<string> given, List<string> mistakes)
    {
        var settings = new List<SettingOverride>();
        foreach (var text in given)
        {
            var equals = text.IndexOf('=', StringComparison.Ordinal);
            if (equals < 1) mistakes.Add($"--set {text}: is not of the form PATH=VALUE");
            else
                settings.Add(
                    new SettingOverride(text[..equals].Trim(), HoconOf(text[(equals + 1)..].Trim()), $"--set {text[..equals]}"));
        }
        return settings;
    }

    /// <summary>Converts an argument to HOCON. A shell strips quotes, so an unquoted value is taken literally.</summary>
    private static string HoconOf(string value) => value switch
    {
        ['[', ..] => EnvironmentSettings.List(value),
        ['{' or '"', ..] => value,
        _ => EnvironmentSettings.Quoted(value),
    };

    private static void Add(List<Layer> layers, IReadOnlyList<SettingOverride> settings, string name, List<string> mistakes)
    {
        var lines = settings.Where(setting => IsReadable(setting, mistakes))
            .Select(setting => $"{setting.Path} = {setting.Hocon}").ToList();
        if (lines.Count == 0) return;
        layers.Add(new Layer(
            ConfigurationFiles.Parse(string.Join('\n', lines)), $"{settings.Count} {name}",
            [.. settings.Select(setting => (setting.Path, setting.Origin))]));
    }

    private static bool IsReadable(SettingOverride setting, List<string> mistakes)
    {
        try
        {
            ConfigurationFiles.Parse($"{setting.Path} = {setting.Hocon}");
            return true;
        }
        catch (FormatException problem)
        {
            mistakes.Add($"{setting.Origin}: {setting.Path}: cannot be read ({problem.Message})");
            return false;
        }
    }

    private static IReadOnlyList<(string Path, string Place)> PlacesOf(HoconSettings own, string file)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(file))!;
        return [.. own.Lines.Select(line => (line.Path, $"{Path.GetRelativePath(folder, line.File)}:{line.Line}"))];
    }

    /// <summary>The settings from one source.</summary>
    private sealed record Layer(Config Config, string Name, IReadOnlyList<(string Path, string Place)> Places)
    {
        /// <summary>The invalid settings that were removed, each with its error.</summary>
        public IReadOnlyList<(string Path, string Mistake)> Refused { get; } = RuntimeSettings.Tidy(Config);

        public bool Has(string path) => Config.HasPath(path) || Refused.Any(refused => refused.Path == path);

        /// <summary>Returns the location of a path, or else that of its enclosing section.</summary>
        public string? PlaceOf(string path) => Places.LastOrDefault(place => place.Path == path).Place
            ?? Places.LastOrDefault(place => path.StartsWith(place.Path + ".", StringComparison.Ordinal)).Place;
    }
}

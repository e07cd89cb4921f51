using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Akka.Configuration;
using Akka.Hosting;

namespace KvStore.Hosting;

/// <summary>Turns options into HOCON.</summary>
internal static class OptionsHocon
{
    private static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the configuration that has been added so far.</summary>
    public static Config Current(this AkkaConfigurationBuilder builder) => builder.Configuration.GetOrElse(Config.Empty);

    /// <summary>Adds the settings that are not null, by default above the existing ones.</summary>
    public static AkkaConfigurationBuilder AddSettings(
        this AkkaConfigurationBuilder builder, string section, IEnumerable<(string Path, object? Value)> settings,
        HoconAddMode mode = HoconAddMode.Prepend)
    {
        var config = ConfigOf(section, settings);
        return config.IsEmpty ? builder : builder.AddHocon(config, mode);
    }

    /// <summary>Returns the settings that are not null.</summary>
    public static Config ConfigOf(string section, IEnumerable<(string Path, object? Value)> settings)
    {
        var lines = settings.Where(setting => setting.Value is not null)
            .Select(setting => $"{section}.{setting.Path} = {TextOf(setting.Value!)}").ToList();
        return lines.Count == 0 ? Config.Empty : ConfigurationFactory.ParseString(string.Join('\n', lines));
    }

    /// <summary>JSON values are valid in HOCON.</summary>
    private static string TextOf(object value) => value is TimeSpan time
        ? string.Create(CultureInfo.InvariantCulture, $"{(long)time.TotalMilliseconds}ms")
        : JsonSerializer.Serialize(value, Json);
}

using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace KvStore.Transport;

/// <summary>
/// Rewrites the messages of a node and its transport to name the options of their host, whose users never see the HOCON paths
/// behind them. The host adds it to the actor system's setup; without it, messages stay as they are. Thread-safe.
/// </summary>
/// <param name="optionOf">Returns the option that controls a path in a configuration, or null if none does.</param>
internal sealed partial class SettingNames(Func<Config, string, string?> optionOf) : Setup
{
    /// <summary>Returns a text with each path replaced by its option.</summary>
    public static string Reword(ActorSystem system, string text)
    {
        var names = system.Settings.Setup.Get<SettingNames>();
        return names.HasValue ? names.Value.Reword(system.Settings.Config, text) : text;
    }

    private string Reword(Config config, string text) => Mention().Replace(text, mention =>
    {
        if (optionOf(config, mention.Groups["path"].Value) is not { } option) return mention.Value;
        return mention.Groups["on"].Success ? $"{option} = true" : option;
    });

    [GeneratedRegex(@"(?<path>(kv-store|kv-console|akka|petabridge)(\.[a-z-]+)+)(?<on> = on\b)?")]
    private static partial Regex Mention();
}

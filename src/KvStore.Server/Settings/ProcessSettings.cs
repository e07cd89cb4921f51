using System.Text.RegularExpressions;
using KvStore.Node.Settings;

namespace KvStore.Server.Settings;

/// <summary>Section <c>kv-store.process</c>: operating system settings for this process.</summary>
/// <param name="RunsAsBatch">Whether waking threads do not preempt running ones (<see cref="BatchScheduling"/>).</param>
internal sealed partial record ProcessSettings(bool RunsAsBatch)
{
    /// <summary>Reads the settings and records errors in the reader. The result is valid only if there are none.</summary>
    public static ProcessSettings Read(SettingsReader reader)
    {
        var scheduling = reader.Text("kv-store.process.scheduling");
        if (scheduling is not ("batch" or "normal"))
            reader.Mistake("kv-store.process.scheduling", $"'{scheduling}' is neither batch nor normal");
        const string namePath = "kv-store.cluster.name";
        var name = reader.Text(namePath);
        if (!SystemName().IsMatch(name))
            reader.Mistake(
                namePath,
                $"'{name}' is not a cluster name. It has letters from a to z, digits, and '-' after the first character");
        return new ProcessSettings(scheduling == "batch");
    }

    /// <summary>Matches the actor system names that Akka.NET accepts.</summary>
    [GeneratedRegex("^[a-zA-Z0-9][a-zA-Z0-9-]*\\z")]
    private static partial Regex SystemName();
}

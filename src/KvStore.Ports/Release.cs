using System.Reflection;
using Akka.Actor;

namespace KvStore.Ports;

/// <summary>The versions that a node reports.</summary>
internal static class Release
{
    /// <summary>The name and version of the actor runtime.</summary>
    public static string ActorRuntime { get; } = $"Akka.NET {typeof(ActorSystem).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]}";

    public static string Version { get; } = typeof(Release).Assembly.GetName().Version?.ToString(3) ?? "0";
}

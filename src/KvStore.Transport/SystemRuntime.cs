using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Transport.Connections;

namespace KvStore.Transport;

/// <summary>
/// What the .NET client, its plugins and its listener need besides their actor system. A simulation replaces it. Thread-safe.
/// </summary>
/// <param name="Timers">For the waits that are shorter than a tick of the system's scheduler, or that must outlive it.</param>
/// <param name="Connections">Null if the system's transport has no direct connections.</param>
internal sealed record SystemRuntime(TimeProvider Timers, Connector? Connections)
{
    private static readonly ConditionalWeakTable<ActorSystem, SystemRuntime> Replaced = [];

    public static SystemRuntime Of(ActorSystem system) => Replaced.TryGetValue(system, out var runtime)
        ? runtime
        : new SystemRuntime(TimeProvider.System, SocketTransport.Of(system)?.Connections);

    /// <summary>Replaces the runtime of a system in which no node or client has started yet.</summary>
    public void Install(ActorSystem system) => Replaced.Add(system, this);
}

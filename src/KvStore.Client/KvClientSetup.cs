using Akka.Actor;
using Akka.Actor.Setup;
using Microsoft.Extensions.Logging;

namespace KvStore.Client;

/// <summary>
/// The options of the client of an actor system's own node. Add it to the system's <see cref="ActorSystemSetup"/>.
/// </summary>
/// <param name="options">The options. The cluster's name and the certificate are those of the actor system.</param>
public sealed class KvClientSetup(KvClientOptions options) : Setup
{
    /// <summary>The options.</summary>
    public KvClientOptions Options => options;

    /// <summary>Supplies a logger factory that exists only once the actor system does.</summary>
    internal Func<ActorSystem, ILoggerFactory?>? LoggerFactoryOf { get; init; }

    internal KvClientOptions OptionsFor(ActorSystem system) =>
        options with { LoggerFactory = options.LoggerFactory ?? LoggerFactoryOf?.Invoke(system) };
}

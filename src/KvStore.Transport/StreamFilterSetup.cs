using Akka.Actor.Setup;

namespace KvStore.Transport;

/// <summary>
/// Wraps the stream of each connection of an actor system, below TLS. KvStore.Testing injects its faults with it.
/// </summary>
internal sealed class StreamFilterSetup(Func<Stream, Stream> wrap) : Setup
{
    public Func<Stream, Stream> Wrap => wrap;
}

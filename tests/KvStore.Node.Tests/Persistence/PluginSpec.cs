namespace KvStore.Node.Tests.Persistence;

/// <summary>The base of both plugins' specs: an actor system whose journal and snapshots are in a node's data.</summary>
public abstract class PluginSpec() : ActorSpec($$"""
    {{OpenDisk.Configuration}}
    akka {
      loglevel = WARNING
      actor {
        serializers.parcel = "{{Named(typeof(TestPayloadSerializer))}}"
        serialization-bindings."{{Named(typeof(TestPayload))}}" = parcel
      }
    }
    """)
{
    /// <summary>The timeout for an expected reply on a busy machine.</summary>
    protected static readonly TimeSpan Soon = HangGuard.Timeout;

    /// <summary>The persistence id, which is unique to each test.</summary>
    protected string Pid { get; } = "pid-" + Guid.NewGuid().ToString("N");

    private static string Named(Type type) => $"{type.FullName}, {type.Assembly.GetName().Name}";
}

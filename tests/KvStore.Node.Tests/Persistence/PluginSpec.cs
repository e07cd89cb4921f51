using KvStore.Node.Membership;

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

    /// <summary>The only persistence id that the plugins serve. Each test has its own data.</summary>
    protected static string Pid => RingRecord.Journal;

    private static string Named(Type type) => $"{type.FullName}, {type.Assembly.GetName().Name}";
}

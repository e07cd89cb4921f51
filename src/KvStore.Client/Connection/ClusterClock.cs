using Akka.Actor;

namespace KvStore.Client.Connection;

/// <summary>
/// The nodes' time, by which a client hides expired values and computes expiry times. It is the time in the latest reply that has
/// one, advanced by the monotonic clock. Owner: one <see cref="KvClient"/>. Thread-safe.
/// <para>Invariant: once a node has sent its time, the wall clock of the client's machine has no effect.</para>
/// </summary>
/// <param name="machine">The clocks of the client's machine.</param>
/// <param name="local">The node in this actor system, if the client is for that node. Its time needs no estimate.</param>
internal sealed class ClusterClock(ITimeProvider machine, InProcessNode? local)
{
    /// <summary>The interval at which a client requests the time, because its monotonic clock drifts.</summary>
    public static readonly TimeSpan RefreshAfter = TimeSpan.FromMinutes(1);

    private const long Unknown = long.MinValue;

    /// <summary>The nodes' time minus the monotonic clock, in milliseconds.</summary>
    private long _offset = Unknown;

    /// <summary>In Unix milliseconds. Nodes of release 0.5.0 send no time, so with them it is the machine's.</summary>
    public long Now
    {
        get
        {
            if (local?.Clock is { } ofNode) return ofNode();
            var offset = Volatile.Read(ref _offset);
            return offset == Unknown ? machine.Now.ToUnixTimeMilliseconds() : Monotonic + offset;
        }
    }

    private long Monotonic => machine.MonotonicClock.Ticks / TimeSpan.TicksPerMillisecond;

    /// <param name="nodeTime">The time in a reply that has just arrived, or 0 if it has none.</param>
    public void OnReply(long nodeTime)
    {
        if (nodeTime > 0) Volatile.Write(ref _offset, nodeTime - Monotonic);
    }
}

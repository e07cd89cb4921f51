using KvStore.Node.Actors;

namespace KvStore.Ports.Runtime;

/// <summary>
/// The listeners' only source of time and of random numbers that need not be secret. The simulator replaces it. It is not the
/// actor system's scheduler, whose resolution an embedding application chooses. Thread-safe.
/// </summary>
/// <param name="Time">The clocks and timers.</param>
/// <param name="CoarseClock">A monotonic clock that is cheaper to read, and accurate to a few milliseconds.</param>
/// <param name="Random">The random numbers.</param>
internal sealed record ListenerRuntime(TimeProvider Time, Func<TimeSpan> CoarseClock, Random Random)
{
#pragma warning disable RS0030 // The one place that names the machine's clocks and generator.
    public static readonly ListenerRuntime Machine =
        new(TimeProvider.System, static () => new(Environment.TickCount64 * TimeSpan.TicksPerMillisecond), Random.Shared);
#pragma warning restore RS0030

    /// <summary>Handles the listeners' bugs. If null, as in the simulator, their exceptions propagate.</summary>
    public PortFailures? Failures { get; private init; }

    public long CoarseMilliseconds => CoarseClock().Ticks / TimeSpan.TicksPerMillisecond;

    public long UnixMicroseconds => (Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Returns the machine's runtime for a node, in which a timer that throws does not end the process.</summary>
    public static ListenerRuntime Of(PortFailures failures) =>
        Machine with { Time = new GuardedTime(failures), Failures = failures };

    /// <summary>Returns the session of a new series of request IDs. It is never zero.</summary>
    public ulong NewSession() => (ulong)Random.NextInt64() | 1;
}

using Akka.Actor;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

/// <summary>A clock that advances only when it is set, or with the load of a <see cref="BackgroundPace"/>.</summary>
internal sealed class PaceClock : ITimeProvider
{
    public DateTimeOffset Now => DateTimeOffset.UnixEpoch + MonotonicClock;

    public TimeSpan MonotonicClock { get; set; }

    public TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <summary>Passes a second of requests, which puts an idle pace at its minimum share.</summary>
    public void Load(BackgroundPace pace)
    {
        pace.OnRequest(TimeSpan.FromMilliseconds(1), count: 1000);
        MonotonicClock += TimeSpan.FromSeconds(1);
    }
}

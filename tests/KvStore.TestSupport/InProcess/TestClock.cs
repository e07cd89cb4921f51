using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;

namespace KvStore.TestSupport.InProcess;

/// <summary>Akka.NET's test scheduler, with its free-running monotonic clock replaced by one that the test controls.</summary>
public sealed class TestClock(Config settings, ILoggingAdapter log) : TestScheduler(settings, log), ITimeProvider
{
    public static Config Configuration { get; } =
        ConfigurationFactory.ParseString(
            $"akka.scheduler.implementation = \"{typeof(TestClock).FullName}, {typeof(TestClock).Assembly.GetName().Name}\"");

    TimeSpan ITimeProvider.MonotonicClock => TimeSpan.FromTicks(Now.UtcTicks);

    TimeSpan ITimeProvider.HighResMonotonicClock => TimeSpan.FromTicks(Now.UtcTicks);
}

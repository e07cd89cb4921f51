using Akka.Configuration;
using Akka.TestKit.Xunit2;

namespace KvStore.TestSupport.InProcess;

/// <summary>A TestKit that waits for <see cref="HangGuard.Timeout"/> instead of 3 s, and whose log a failed test keeps.</summary>
public abstract class ActorSpec : TestKit
{
    private static readonly string Guard = $"{HangGuard.Timeout.TotalSeconds}s";

    protected ActorSpec(Config? config = null, string name = "kv")
        : base(WithGuards(config ?? Config.Empty), name) => NodeLog.Current.Follow(Sys);

    private static Config WithGuards(Config config) => ConfigurationFactory.ParseString($$"""
        akka.logger-startup-timeout = {{Guard}}
        akka.test {
          single-expect-default = {{Guard}}, filter-leeway = {{Guard}}, default-timeout = {{Guard}}
          startup-timeout = {{Guard}}
        }
        """).WithFallback(config);
}

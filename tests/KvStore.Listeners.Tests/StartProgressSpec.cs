using Akka.Configuration;
using KvStore.Client;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Node;

namespace KvStore.Listeners.Tests;

/// <summary>kv finds the steps of a start in the server's output, whatever its log level.</summary>
public sealed class StartProgressSpec()
    : ActorSpec(ConfigurationFactory.ParseString("akka.loglevel = WARNING").WithFallback(KvClient.Configuration))
{
    [Fact]
    public async Task A_step_that_the_log_level_hides_is_announced()
    {
        var announced = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var startup = new NodeStartup(NodeId.None)
        {
            ProgressInterval = TimeSpan.FromMilliseconds(20),
            Announce = line => announced.TrySetResult(line),
        };

        using var progress = new StartProgress(Sys, startup);

        Assert.Equal(StartSteps.StillStarting + StartSteps.Data, await announced.Task.WaitAsync(HangGuard.Timeout));
    }
}

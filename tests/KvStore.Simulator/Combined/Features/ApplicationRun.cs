using KvStore.Simulator.Applications;

namespace KvStore.Simulator.Combined.Features;

/// <summary>Runs the workload of two .NET applications, until each has made progress after the recovery.</summary>
internal sealed class ApplicationRun(Testbed testbed, IApplicationWorkload workload)
{
    /// <summary>A lease's timeout, plus a request that was pending, and the time to reconnect and to poll.</summary>
    private static readonly TimeSpan RecoversWithin = TimeSpan.FromSeconds(40);

    /// <summary>For indexes and live queries to catch up.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(10);

    private readonly Application[] _applications = [testbed.StartApplication(), testbed.StartApplication()];
    private readonly TaskCompletionSource _end = new();
    private Task _working = Task.CompletedTask;

    public static Workload Of(Testbed testbed, IApplicationWorkload workload)
    {
        var run = new ApplicationRun(testbed, workload);
        return new Workload(() => Task.CompletedTask, run.Begin, run.Check);
    }

    private Task Begin(Task until)
    {
        _working = Work();
        return until;
    }

    private async Task Work()
    {
        using var stop = new CancellationTokenSource();
        var working = Task.WhenAll(_applications.Select(application => workload.Run(application, stop.Token)));
        await _end.Task;
        await stop.CancelAsync();
        await working;
    }

    private async Task<IEnumerable<string>> Check()
    {
        var since = testbed.Redis.HealthySince;
        var stuck = _applications.Where(application => !workload.HasProgressed(application, since));
        await testbed.Until(() => !stuck.Any() || testbed.World.Now > since + RecoversWithin);
        List<string> violations = [.. stuck.Select(application => $"no progress: {application.Name} since {since}")];
        _end.SetResult();
        await _working;
        await testbed.World.Delay(Settle);
        return [.. violations, .. await workload.Check(_applications[0])];
    }
}

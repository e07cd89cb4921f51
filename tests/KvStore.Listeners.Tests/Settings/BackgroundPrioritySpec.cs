using System.Globalization;
using Akka.Dispatch;
using KvStore.Server.Timing;
using KvStore.Storage.Scheduling;
using KvStore.TestSupport.Processes;

namespace KvStore.Listeners.Tests.Settings;

public sealed class BackgroundPrioritySpec
{
    private const int LowestPriority = 19;

    private readonly int _usual = NiceOfThisThread();

    [Theory]
    [InlineData(JobLane.Commit, 0)]
    [InlineData(JobLane.Flush, 0)]
    [InlineData(JobLane.Compaction, BackgroundPriority.OfCompaction)]
    internal void Only_the_engines_compactions_are_lowered_and_only_once(JobLane lane, int steps)
    {
        using var scheduler = new YieldingScheduler(compactionThreads: 1);

        NiceOf(job => scheduler.Enqueue(JobLane.Compaction, job));

        Assert.Equal(Lowered(steps), NiceOf(job => scheduler.Enqueue(lane, job)));
        Assert.Equal(Lowered(steps), NiceOf(job => scheduler.After(TimeSpan.Zero, lane, job)));
        Assert.Equal(_usual, NiceOfThisThread());
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, BackgroundPriority.OfScans)]
    public void Only_a_yielding_executor_lowers_its_threads(bool yields, int steps)
    {
        var executor = new BlockingExecutor("tested", threads: 1, yields);

        var nice = NiceOf(job => executor.Execute(new ActionRunnable(job)));
        executor.Shutdown();

        Assert.Equal(Lowered(steps), nice);
    }

    /// <summary>It waits without the pool, which must not be asked for a thread by a lowered one.</summary>
    private static int NiceOf(Action<Action> start)
    {
        var done = new ManualResetEventSlim();
        var nice = 0;
        start(() =>
        {
            nice = NiceOfThisThread();
            done.Set();
        });
        Assert.True(done.Wait(Waiting.HangGuard));
        return nice;
    }

    /// <summary>The nice value is the 17th field after the thread's name.</summary>
    private static int NiceOfThisThread() =>
        int.Parse(File.ReadAllText("/proc/thread-self/stat").Split(") ")[^1].Split(' ')[16], CultureInfo.InvariantCulture);

    private int Lowered(int steps) => Math.Min(LowestPriority, _usual + steps);
}

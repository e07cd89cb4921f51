using System.Text.RegularExpressions;
using Akka.Configuration;
using KvStore.Node.Settings;
using KvStore.Server.Timing;
using KvStore.Transport.Loop;

namespace KvStore.Server.Settings;

/// <summary>Section <c>kv-store.process</c>: operating system settings for this process.</summary>
/// <param name="RunsAsBatch">Whether waking threads do not preempt running ones (<see cref="BatchScheduling"/>).</param>
internal sealed partial record ProcessSettings(bool RunsAsBatch)
{
    /// <summary>The coordinator and the links are single actors, so more threads than this are unlikely to help.</summary>
    private const int MaxAutomaticThreads = 16;

    private const int MaxThreads = 64;

    private static readonly string[] OnLoop =
    [
        "akka.actor.default-dispatcher", "akka.actor.internal-dispatcher", "akka.remote.default-remote-dispatcher",
        StorageSettings.WriterDispatcher,
    ];

    private static readonly string[] Blocking = [StorageSettings.ReaderDispatcher, StorageSettings.QueryDispatcher];

    private static readonly string[] Background = [StorageSettings.ScanDispatcher, StorageSettings.ImageDispatcher];

    /// <summary>The threads of the event loop; 0 if the node runs on the thread pool.</summary>
    public int LoopThreads { get; init; }

    /// <summary>Whether <see cref="StageMeter"/> is on.</summary>
    public bool MeasuresStages { get; init; }

    /// <summary>Whether compactions, moves and background scans have a <see cref="BackgroundPriority"/>.</summary>
    public bool BackgroundYields { get; init; }

    /// <summary>The executors of a standalone node. Those that the operator has chosen take precedence.</summary>
    public Config Dispatchers => ConfigurationFactory.ParseString(string.Join(
        '\n',
        (LoopThreads > 0 ? OnLoop : []).Select(dispatcher => $"{dispatcher}.executor = \"{EventLoopSetup.Executor}\"")
            .Concat(Blocking.Select(dispatcher => $"{dispatcher}.executor = \"{BlockingExecutor.Setting}\""))
            .Concat(Background.Select(dispatcher => $"{dispatcher}.executor = \"{BackgroundExecutor}\""))));

    private string BackgroundExecutor => BackgroundYields ? BlockingExecutor.YieldingSetting : BlockingExecutor.Setting;

    /// <summary>Reads the settings and records errors in the reader. The result is valid only if there are none.</summary>
    public static ProcessSettings Read(SettingsReader reader)
    {
        var scheduling = reader.Text("kv-store.process.scheduling");
        if (scheduling is not ("batch" or "normal"))
            reader.Mistake("kv-store.process.scheduling", $"'{scheduling}' is neither batch nor normal");
        const string namePath = "kv-store.cluster.name";
        var name = reader.Text(namePath);
        if (!SystemName().IsMatch(name))
            reader.Mistake(
                namePath,
                $"'{name}' is not a cluster name. It has letters from a to z, digits, and '-' after the first character");
        var threads = ThreadsOf(reader, "kv-store.process.loop-threads");
        var loopThreads = EventLoop.IsSupported ? threads : 0;
        var yields = reader.Flag("kv-store.process.background-yields");
        return new ProcessSettings(scheduling == "batch")
        {
            LoopThreads = loopThreads,
            // Without the loop, requests run on threads of the pool, which could inherit the low priority.
            BackgroundYields = yields && loopThreads > 0,
            MeasuresStages = reader.Flag("kv-store.process.measure-stages"),
        };
    }

    private static int ThreadsOf(SettingsReader reader, string path) => reader.Text(path) == "auto"
        ? Math.Min(Environment.ProcessorCount, MaxAutomaticThreads)
        : reader.Int(path, 0, MaxThreads);

    /// <summary>Matches the actor system names that Akka.NET accepts.</summary>
    [GeneratedRegex("^[a-zA-Z0-9][a-zA-Z0-9-]*\\z")]
    private static partial Regex SystemName();
}

using System.Collections;
using System.Security.Cryptography;
using KvStore.Core.Identity;
using KvStore.Http.WebUi.Playing;
using KvStore.Listeners;
using KvStore.Node;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using KvStore.Server.Kubernetes;
using KvStore.Server.Settings;
using KvStore.Server.Timing;
using KvStore.Transport.Loop;

namespace KvStore.Server;

/// <summary>The entry point of a node's process. Exit codes: <see cref="NodeExitCode"/>.</summary>
internal static class Program
{
    public static async Task<int> Main(string[] args)
    {
        if (ServerArguments.Parse(args) is not { } arguments)
        {
            await Console.Error.WriteLineAsync(ServerArguments.Usage);
            return NodeExitCode.Usage;
        }
        if (!arguments.Recover)
        {
            Console.SetOut(new LossyOutput(Console.Out));
            Console.SetError(new LossyOutput(Console.Error));
        }
        // Ring recovery is brief and not interactive, so it keeps the default signal handling.
        using var stop = arguments.Recover ? null : new StopRequest(hasTerminal: !arguments.IsDetached && Terminal.IsThere());
        using var detached = arguments.IsDetached ? DetachedNode.Begin(FolderOf(arguments.ConfigFile), stop!) : null;
        while (true)
        {
            if (await Run(arguments, stop) is { } code) return code;
        }
    }

    /// <summary>Returns the exit code, or null if the node is to start again under a new id.</summary>
    private static async Task<int?> Run(ServerArguments arguments, StopRequest? stop)
    {
        try
        {
            var configuration = NodeConfiguration.Load(arguments.ConfigFile, Environment(), arguments.Given);
            foreach (var line in configuration.Remarks)
                await Console.Error.WriteLineAsync($"KvStore.Server: {line}");
            using var keys = RemotingKeys.AreWanted(configuration.Settings)
                ? new RemotingKeys(configuration.Settings, FolderOf(arguments.ConfigFile))
                : null;
            var derived = keys is null ? TicklessScheduler.Settings : keys.Settings.WithFallback(TicklessScheduler.Settings);
            var kubernetes = KubernetesOf(configuration);
            if (kubernetes is not null)
                derived = derived.WithFallback(await PodZone.AsRack(kubernetes, configuration.Settings, Path.GetTempPath()));
            configuration = configuration.With(derived);
            var reader = configuration.NewReader();
            var node = NodeSettings.Read(reader);
            var listeners = ListenerSettings.Read(reader);
            var process = ProcessSettings.Read(reader);
            var tls = TlsSettings.Read(reader, FolderOf(arguments.ConfigFile));
            reader.ThrowIfAny();
            if (process.RunsAsBatch && BatchScheduling.Begin() is { } why)
                await Console.Error.WriteLineAsync(
                    $"KvStore.Server: kv-store.process.scheduling = batch does not work here ({why}). The node runs anyway.");
            if (node.Memory.IsStrict && !node.Storage.InMemory)
            {
                ProcessMemory.LimitHeap(node.Memory.HeapBytes(node.Storage));
                new HeapTrimmer(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes).Start();
            }
            NativeHeap.LimitRetention();
            node = node.Under(FolderOf(arguments.ConfigFile));
            var startup = new NodeStartup(NodeId.Read(RandomNumberGenerator.GetBytes(NodeId.Size)))
            {
                Init = arguments.Init,
                Announce = Console.Error.WriteLine,
                Scheduler = process.BackgroundYields ? () => new YieldingScheduler(node.Storage.CompactionThreads) : null,
            };
            if (arguments.Recover) return await RecoverMode.Run(configuration, node, startup, arguments);
            ListenerPorts.EnsureFree(listeners);
            if (tls is not null) keys?.Write(tls);
            var play = PlayFolder.Of(arguments.ConfigFile, System.Environment.GetEnvironmentVariable(PlayFolder.Variable));
            if (process is { MeasuresStages: true, LoopThreads: > 0 }) StageMeter.Start();
            using var loop = process.LoopThreads > 0 ? new EventLoop(process.LoopThreads) : null;
            var running = NodeHost.Run(
                configuration.With(derived.WithFallback(process.Dispatchers)), node, listeners, tls, startup, play, loop,
                kubernetes, stop!, created: () => keys?.Dispose());
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var restarts = running.Exception?.InnerException is null or NodeStoppedException && !stop!.Made.IsCompleted
                && FormerData.IsDue(node, startup.FileSystem, TimeProvider.System.GetUtcNow());
            return restarts ? null : await running;
        }
        catch (Exception problem)
        {
            var (code, message) = StartProblem.Of(problem);
            await Console.Error.WriteLineAsync($"KvStore.Server: {message}");
            return code;
        }
    }

    /// <summary>Returns null unless the settings name the node's StatefulSet.</summary>
    private static KubernetesApi? KubernetesOf(NodeConfiguration configuration)
    {
        var reader = new SettingsReader(configuration.Settings, configuration.Where);
        var settings = KubernetesSettings.Read(reader, System.Environment.MachineName);
        reader.ThrowIfAny();
        return settings is null ? null : new KubernetesApi(KubernetesConnection.InPod(), settings);
    }

    /// <summary>Returns the base directory for relative file names.</summary>
    private static string FolderOf(string? file) =>
        file is null ? Directory.GetCurrentDirectory() : Path.GetDirectoryName(Path.GetFullPath(file))!;

    private static IEnumerable<KeyValuePair<string, string>> Environment() =>
        from DictionaryEntry variable in System.Environment.GetEnvironmentVariables()
        select KeyValuePair.Create((string)variable.Key, (string?)variable.Value ?? "");
}

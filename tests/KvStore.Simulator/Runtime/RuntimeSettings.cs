using Akka.Configuration;

namespace KvStore.Simulator.Runtime;

/// <summary>The actor system settings that apply only in a simulation.</summary>
internal static class RuntimeSettings
{
    /// <summary>The setting from which a scheduler reads the number of its process.</summary>
    public const string Process = "kv-simulation.process";

    /// <summary>Every dispatcher that one of the store's actors, or of Akka.NET's, may run on.</summary>
    private static readonly string[] Dispatchers =
    [
        "akka.actor.default-dispatcher", "akka.actor.internal-dispatcher", "akka.actor.default-blocking-io-dispatcher",
        "akka.persistence.dispatchers.default-plugin-dispatcher", "akka.persistence.dispatchers.default-replay-dispatcher",
        "akka.persistence.dispatchers.default-stream-dispatcher",
        "kv-store.storage.writer-dispatcher", "kv-store.storage.reader-dispatcher", "kv-store.storage.scan-dispatcher",
        "kv-store.storage.query-dispatcher", "kv-store.storage.image-dispatcher",
    ];

    private static readonly string[] Mailboxes =
    [
        "akka.actor.default-mailbox", "akka.actor.mailbox.unbounded-queue-based", "akka.actor.mailbox.unbounded-deque-based",
    ];

    /// <param name="process">The number of the process.</param>
    /// <param name="throughput">The number of messages that a mailbox handles in one step.</param>
    public static Config For(int process, int throughput) => ConfigurationFactory.ParseString($$"""
        {{Process}} = {{process}}
        {{Lines(Dispatchers, id => $"{id} {{ type = Dispatcher, executor = \"{NameOf<SimulatedExecutors>()}\", throughput = {throughput} }}")}}
        {{Lines(Mailboxes, id => $"{id}.mailbox-type = \"{NameOf<SimulatedMailboxes>()}\"")}}
        akka.scheduler.implementation = "{{NameOf<SimulatedScheduler>()}}"
        akka.actor.provider = local
        akka { loggers = [], loglevel = OFF, stdout-loglevel = OFF, log-config-on-start = off }
        akka.coordinated-shutdown { run-by-clr-shutdown-hook = off, exit-clr = off }
        """);

    private static string Lines(string[] ids, Func<string, string> line) => string.Join('\n', ids.Select(line));

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}

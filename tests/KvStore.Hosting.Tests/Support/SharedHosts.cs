using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Persistence.Journal;
using KvStore.Persistence;

namespace KvStore.Hosting.Tests;

/// <summary>Three hosts with every feature, for the tests that stop none.</summary>
[CollectionDefinition(nameof(SharedHosts))]
public sealed class SharedHosts : IAsyncLifetime, ICollectionFixture<SharedHosts>
{
    /// <summary>A second journal.</summary>
    public static KvStorePersistenceOptions Audit => new()
    {
        PluginIdentifier = "audit",
        Slices = 1,
        ConfigureJournal = journal => journal.AddWriteEventAdapter<AuditTagger>("tagger", [typeof(string)]),
    };

    public HostGroup Group { get; } = new(3);

    /// <summary>The hosts on which the singleton has started.</summary>
    public ConcurrentQueue<TestHost> Singletons { get; } = [];

    public Task InitializeAsync()
    {
        foreach (var options in Group.Hosts.Select(host => host.Options!))
        {
            options.HttpPort = FreePorts.Next();
            options.ConsolePort = FreePorts.Next();
        }
        Group[0].Options!.RedisPort = FreePorts.Next();
        Group[0].Options!.Rack = "east";
        Group.Application = (akka, host) =>
        {
            var lease = new KvStoreLeaseOptions { Bucket = "our-leases" };
            var persistence = new KvStorePersistenceOptions
            {
                Bucket = "events",
                ConfigureJournal = journal => journal.AddWriteEventAdapter<Tagger>("tagger", [typeof(string)]),
            };
            Counter.AddRegion(akka.WithKvStorePersistence(persistence).WithKvStoreLease(lease)).WithSingleton<SharedHosts>(
                "one", Props.Create(() => new Singleton(Singletons, host)),
                new ClusterSingletonOptions { LeaseImplementation = lease, LeaseRetryInterval = TimeSpan.FromMilliseconds(500) },
                createProxyToo: false);
            akka.WithKvStorePersistence(Audit).WithKvStoreShardRegion<AuditTagger>(
                "audited", (_, _, _) => id => Props.Create(() => new Counter($"audited-{id}")),
                KvSharding.Extractor(_ => null, id => id), new ShardOptions { JournalPluginId = Audit.JournalPluginId });
        };
        return Group.Start();
    }

    public async Task DisposeAsync() => await Group.DisposeAsync();

    private sealed class Singleton : ReceiveActor
    {
        public Singleton(ConcurrentQueue<TestHost> started, TestHost host) => started.Enqueue(host);
    }

    private sealed class AuditTagger : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => new Tagged(evt, ["audited"]);
    }

    private sealed class Tagger : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => new Tagged(evt, ["counted"]);
    }
}

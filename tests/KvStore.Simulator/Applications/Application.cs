using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Persistence.Query;
using Akka.Streams;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Coordination;
using KvStore.Persistence;
using KvStore.Persistence.Query;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Applications;

/// <summary>
/// One process of an application, with the client, the persistence plugins and the lease. Only their contact points and site
/// are configured. Code that waits only for this process pauses and dies with it.
/// </summary>
internal sealed class Application
{
    private readonly World _world;
    private ActorMaterializer? _materializer;

    public Application(World world, SimulatedCluster cluster, SimulatedMachine machine)
    {
        if (!machine.IsUp) machine.Restart();
        _world = world;
        Process = machine.Process;
        Name = $"{machine.Name}@{world.Steps}";
        var contacts = string.Join(", ", Enumerable.Range(0, cluster.Count).Select(i => $"\"{cluster.Machine(i).Host}:4053\""));
        System = Process.Start("application", ConfigurationFactory.ParseString($"""
            {KvPersistence.JournalId}.contact-points = [{contacts}]
            {KvLease.ConfigPath}.contact-points = [{contacts}]
            {KvPersistence.JournalId}.site = "{machine.Site}"
            {KvLease.ConfigPath}.site = "{machine.Site}"
            """).WithFallback(KvPersistence.DefaultConfig()).WithFallback(KvLease.DefaultConfig()));
        SimulatedSockets.Install(world, Process);
        // A simulated process has one actor system, so the client shares it.
        SharedClients.Of(System).NewSystem = _ => System;
        Client = SharedClients.Of(System).For(System.Settings.Config.GetConfig(KvLease.ConfigPath));
    }

    /// <summary>Differs for each process.</summary>
    public string Name { get; }

    public SimulatedProcess Process { get; }

    public SimulatedMachine Machine => Process.Machine;

    public ActorSystem System { get; }

    public KvClient Client { get; }

    /// <summary>The total length of the pauses that have begun.</summary>
    public TimeSpan Paused { get; private set; }

    public KvReadJournal Queries => PersistenceQuery.Get(System).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);

    public KvLease Lease(string name) => (KvLease)LeaseProvider.Get(System).GetLease(name, KvLease.ConfigPath, Name);

    /// <summary>Waits for the materializer's actor, because running a stream before it has started blocks the thread.</summary>
    public async Task<IMaterializer> Materializer()
    {
        _materializer ??= ActorMaterializer.Create(System);
        while (_materializer.Supervisor is RepointableActorRef { IsStarted: false }) await Idle(TimeSpan.FromMilliseconds(1));
        return _materializer;
    }

    /// <summary>Waits for a random time.</summary>
    public Task Idle(TimeSpan atMost)
    {
        var elapsed = new TaskCompletionSource();
        Process.After(Process.Random.Between(TimeSpan.Zero, atMost), elapsed.SetResult);
        return elapsed.Task;
    }

    public async Task Pause(TimeSpan time)
    {
        Paused += time;
        Machine.Pause();
        await _world.Delay(time);
        Machine.Resume();
    }
}

using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.TestKit.Xunit2;
using KvStore.Persistence.Query;
using KvStore.Testing;

namespace KvStore.Persistence.Tests;

/// <summary>
/// An application with the plugins and a new journal. Tests speak Akka.Persistence's protocol, as an actor does.
/// </summary>
public abstract class PluginSpec(KvTestCluster cluster, string settings = "") : TestKit(ConfigOf(cluster, settings))
{
    private static int _buckets;

    protected KvTestCluster Cluster => cluster;

    protected string Bucket => Sys.Settings.Config.GetString($"{KvPersistence.JournalId}.bucket");

    protected KvReadJournal Queries => PersistenceQuery.Get(Sys).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);

    protected static PersistenceExtension PluginsOf(ActorSystem system) => Akka.Persistence.Persistence.Instance.Apply(system);

    protected static AtomicWrite Atomic(string id, long first, params object[] events) => new(
        events.Select(IPersistentRepresentation (payload, i) => new Persistent(payload, first + i, id, writerGuid: "writer"))
            .ToImmutableList());

    /// <summary>Starts another process of the application.</summary>
    protected ActorSystem OtherSystem(string more = "")
    {
        var other = ActorSystem.Create("other", ConfigurationFactory.ParseString(more).WithFallback(Sys.Settings.Config));
        Sys.RegisterOnTermination(() => other.Terminate());
        return other;
    }

    /// <summary>Returns the reply for each event.</summary>
    protected async Task<List<object>> Send(ActorSystem system, params AtomicWrite[] writes)
    {
        var probe = CreateTestProbe(system);
        var replies = new List<object>();
        PluginsOf(system).JournalFor("").Tell(new WriteMessages(writes, probe, actorInstanceId: 1));
        await probe.ExpectMsgAsync<object>(reply => reply is WriteMessagesSuccessful or WriteMessagesFailed);
        while (replies.Count < writes.Sum(write => write.Size)) replies.Add(await probe.ExpectMsgAsync<object>());
        return replies;
    }

    protected async Task Write(string id, long first, params object[] events) =>
        Assert.All(await Send(Sys, Atomic(id, first, events)), reply => Assert.True(reply is WriteMessageSuccess, $"{reply}"));

    protected async Task<(List<IPersistentRepresentation> Events, long Highest)> Replay(
        string id, long from = 1, long to = long.MaxValue, long max = long.MaxValue, ActorSystem? system = null)
    {
        var probe = CreateTestProbe(system ??= Sys);
        var events = new List<IPersistentRepresentation>();
        PluginsOf(system).JournalFor("").Tell(new ReplayMessages(from, to, max, id, probe));
        while (true)
        {
            var reply = await probe.ExpectMsgAsync<object>();
            if (reply is ReplayMessagesFailure failure) throw failure.Cause;
            if (reply is not ReplayedMessage replayed) return (events, ((RecoverySuccess)reply).HighestSequenceNr);
            events.Add(replayed.Persistent);
        }
    }

    protected async Task Delete(string id, long to)
    {
        PluginsOf(Sys).JournalFor("").Tell(new DeleteMessagesTo(id, to, TestActor));
        Assert.Equal(to, (await ExpectMsgAsync<DeleteMessagesSuccess>()).ToSequenceNr);
    }

    protected async Task<IReadOnlyList<T>> All<T>(Source<T, Akka.NotUsed> query) =>
        await query.RunWith(Sink.Seq<T>(), Sys.Materializer()).WaitAsync(RemainingOrDefault);

    private static Config ConfigOf(KvTestCluster cluster, string settings) => ConfigurationFactory.ParseString(settings)
        .WithFallback(ConfigurationFactory.ParseString($$"""
            akka.loglevel = ERROR
            akka.test.single-expect-default = 60s
            {{KvPersistence.JournalId}} {
              contact-points = ["{{string.Join("\", \"", cluster.ContactPoints)}}"]
              bucket = "journal-{{Interlocked.Increment(ref _buckets)}}"
            }
            """))
        .WithFallback(KvPersistence.DefaultConfig());
}

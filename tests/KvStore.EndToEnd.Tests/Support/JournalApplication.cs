using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using KvStore.Persistence;
using KvStore.TestSupport.InProcess;

namespace KvStore.EndToEnd;

/// <summary>An application with persistent actors and a journal of its own, which it drops at the end.</summary>
internal sealed class JournalApplication(RealCluster cluster, string bucket) : IAsyncDisposable
{
    public ActorSystem Actors { get; } = ActorSystem.Create("application", ConfigurationFactory.ParseString($$"""
        akka.loglevel = OFF
        {{KvPersistence.JournalId}}.contact-points = ["{{cluster.Contact(1)}}"]
        {{KvPersistence.JournalId}}.bucket = {{bucket}}
        """).WithFallback(KvPersistence.DefaultConfig()));

    public IActorRef Start(string id) => Actors.ActorOf(Props.Create(() => new Entity(id)));

    /// <summary>Returns the number of events that the actor has, or the reason for the failure.</summary>
    public static Task<string> Persist(IActorRef entity, object payload, params string[] tags) =>
        entity.Ask<string>(new Tagged(payload, tags), HangGuard.Timeout);

    /// <summary>Returns "saved", or the reason for the failure.</summary>
    public static Task<string> Save(IActorRef entity, byte[] snapshot) => entity.Ask<string>(snapshot, HangGuard.Timeout);

    /// <summary>Runs kv journal, and returns its lines.</summary>
    public async Task<string[]> Kv(params string[] arguments)
    {
        var ended = await cluster.Kv(["journal", .. arguments, "--bucket", bucket]);
        Assert.True(ended.ExitCode == 0 && !ended.Errors.Contains("again", StringComparison.Ordinal), $"{ended}");
        return ended.Output.Split('\n');
    }

    public async ValueTask DisposeAsync()
    {
        await Actors.Terminate();
        await cluster.Kv("bucket", "drop", bucket);
    }

    private sealed class Entity : ReceivePersistentActor
    {
        private IActorRef _client = ActorRefs.Nobody;
        private int _events;

        public Entity(string id)
        {
            PersistenceId = id;
            RecoverAny(message => _events += message is RecoveryCompleted ? 0 : 1);
            Command<Tagged>(tagged =>
            {
                _client = Sender;
                Persist(tagged, _ => _client.Tell($"{++_events}"));
            });
            Command<byte[]>(snapshot =>
            {
                _client = Sender;
                SaveSnapshot(snapshot);
            });
            Command<SaveSnapshotSuccess>(_ => _client.Tell("saved"));
            Command<SaveSnapshotFailure>(failure => _client.Tell($"{failure.Cause}"));
        }

        public override string PersistenceId { get; }

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => _client.Tell($"{cause}");
    }
}

using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Query;
using Akka.Streams.Dsl;
using KvStore.Persistence;
using KvStore.Persistence.Query;

namespace KvStore.Cli.Transfer.Journals;

/// <summary>An application of ledgers and a projection. It checks both against a model that outlives restarts.</summary>
internal sealed class LedgerApplication : IAsyncDisposable
{
    private readonly Dictionary<string, (string State, long SequenceNr)> _model = [];
    private readonly Dictionary<string, IActorRef> _actors = [];
    private readonly List<string> _unprojected = [];
    private ActorSystem? _system;
    private bool _isOnSql;

    public long Offset { get; set; }

    public Task StartOnSql(string connectionString, string mapping, string tagMode)
    {
        var settings = $$"""
            {
              connection-string = "{{connectionString}}", provider-name = "PostgreSQL.15", table-mapping = {{mapping}}
              tag-write-mode = {{tagMode}}, tag-read-mode = {{tagMode}}, refresh-interval = 50ms
              delete-compatibility-mode = {{(mapping == "default" ? "off" : "on")}}
              journal-sequence-retrieval { query-delay = 20ms, ask-timeout = 60s }
              query-throttle-timeout = 60s, circuit-breaker.call-timeout = 60s
            }
            """;
        return Start(isOnSql: true, SqlPersistence.DefaultConfiguration, $$"""
            akka.persistence.journal { plugin = "akka.persistence.journal.sql", sql {{settings}} }
            akka.persistence.snapshot-store { plugin = "akka.persistence.snapshot-store.sql", sql {{settings}} }
            akka.persistence.query.journal.sql {{settings}}
            """);
    }

    public Task StartOnKvStore(string contact, string bucket, string settings = "") => Start(
        isOnSql: false, KvPersistence.DefaultConfig(),
        $$"""{{KvPersistence.JournalId}} { contact-points = ["{{contact}}"], bucket = "{{bucket}}"{{settings}} }""");

    public async Task Append(params string[] ids)
    {
        foreach (var id in ids)
        {
            var (state, number) = _model.GetValueOrDefault(id, ("", 0));
            _unprojected.Add($"<{id} {number + 1}>");
            _model[id] = (state + _unprojected[^1], number + 1);
            await Check(id, new Ledger.Entry(_unprojected[^1]));
        }
    }

    public Task Recover(string id) => Check(id, new Ledger.Read());

    public Task Compact(string id, string note = "")
    {
        var (state, number) = _model.GetValueOrDefault(id, ("", 0));
        _model[id] = (state + note, number);
        return Check(id, new Ledger.Compact(note));
    }

    /// <summary>Continues the projection, which must get exactly the entries that it has not had.</summary>
    public async Task Project()
    {
        var queries = PersistenceQuery.Get(_system);
        IEventsByTagQuery journal = _isOnSql
            ? queries.ReadJournalFor<SqlReadJournal>(SqlReadJournal.Identifier)
            : queries.ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);
        var envelopes = await journal.EventsByTag(Ledger.Tag, new Sequence(Offset)).Take(_unprojected.Count)
            .RunWith(Sink.Seq<EventEnvelope>(), _system).WaitAsync(HangGuard.Timeout);
        Assert.Equal(
            _unprojected.Order(StringComparer.Ordinal),
            envelopes.Select(envelope => ((Ledger.Entry)envelope.Event).Text).Order(StringComparer.Ordinal));
        Offset = ((Sequence)envelopes[^1].Offset).Value;
        _unprojected.Clear();
    }

    public Task Stop() => _system?.Terminate() ?? Task.CompletedTask;

    public async ValueTask DisposeAsync() => await Stop();

    private async Task Start(bool isOnSql, Config defaults, string settings)
    {
        var config = ConfigurationFactory.ParseString($"akka.loglevel = OFF\n{settings}").WithFallback(defaults);
        _system = ActorSystem.Create("ledgers", config);
        _isOnSql = isOnSql;
        _actors.Clear();
        foreach (var id in _model.Keys) await Recover(id);
    }

    private async Task Check(string id, object command)
    {
        if (!_actors.TryGetValue(id, out var actor)) _actors[id] = actor = _system!.ActorOf(Props.Create(() => new Ledger(id)));
        Assert.Equal(_model.GetValueOrDefault(id, ("", 0)), await actor.Ask<(string, long)>(command, HangGuard.Timeout));
    }
}

using System.Text.Json;
using Akka.Persistence.Journal;
using KvStore.Cli.Accounts;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.TestSupport.Processes;
using KvStore.Transfer;
using KvStore.Transfer.Journals;
using Npgsql;

namespace KvStore.Cli.Transfer.Journals;

/// <summary>Moves journals between Akka.Persistence.Sql on a real PostgreSQL and a node. Each test has a database.</summary>
[Trait("Run", "Release")]
[Collection(nameof(JsonOutputSpec))]
public sealed class SqlMigrationSpec(AccountCommandsSpec.OpenNode node, SqlMigrationSpec.Server server)
    : IClassFixture<AccountCommandsSpec.OpenNode>, IClassFixture<SqlMigrationSpec.Server>, IAsyncLifetime
{
    private const string Odd = "zoë \"the, 2nd\"";

    private const string LiveRows = """
        SELECT concat(
            (SELECT md5(string_agg(concat(j, t), '' ORDER BY ordering, tag))
             FROM journal j LEFT JOIN tags t ON ordering_id = ordering WHERE NOT deleted),
            (SELECT md5(string_agg(s::text, '' ORDER BY s::text)) FROM snapshot s))
        """;

    private readonly string _name = $"j{Guid.NewGuid():N}";

    private string Database => $"{server.ConnectionString};Database={_name}";

    private string Contact => $"127.0.0.1:{node.RemotingPort}";

    public Task InitializeAsync() => Sql($"CREATE DATABASE {_name}", server.ConnectionString);

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("default", "TagTable", "--slices 8")]
    [InlineData("postgresql", "Csv", "--no-all-events")]
    public async Task An_application_moves_to_KvStore_and_back_with_exact_states_and_projection(
        string mapping, string tagMode, string layout)
    {
        await using var application = new LedgerApplication();
        await application.StartOnSql(Database, mapping, tagMode);
        await application.Append("anna", "ben", "anna", "deleted", "deleted", Odd, "ben", "later");
        await application.Project();
        await application.Compact("deleted");
        await application.Compact("ben");
        await application.Compact("without events", new string('x', 1_500_000));
        await application.Append("ben", Odd);
        Assert.Equal(6, (await Done($"import {layout}")).Number("added_events"));

        await application.Project();
        await application.Compact("ben");
        await application.Compact("without events", "replaced");
        await application.Append("anna", "new", "ben");
        await application.Stop();
        var last = await Done("import --finish");
        Assert.Equal((3, 1, 2), (last.Number("added_events"), last.Number("deleted_events"), last.Number("added_snapshots")));

        await application.StartOnKvStore(Contact, _name);
        await application.Append("deleted", "anna", "newer");
        await application.Project();
        await application.Compact("later");
        await application.Compact("newer");
        await application.Append(Odd, "anna");
        await application.Stop();
        await Fails("import", ExitCode.Failed, "was finished");
        await Fails("export", ExitCode.Failed, "--replace");
        await Fails("export --replace --offset misspelled=3", ExitCode.Failed, "Check --offset");
        await Fails("export --replace --map snapshot=", ExitCode.Failed, "would be lost");
        await Fails("export --replace --map tags= --map journal.tags=", ExitCode.Failed, "would be lost");
        var exported = await Done($"export --replace --offset {Ledger.Tag}={application.Offset}");
        Assert.Equal(5, exported.Number("snapshots"));

        application.Offset = exported.Items("offsets").Single().Number("sql_offset");
        await application.StartOnSql(Database, mapping, tagMode);
        await application.Append("later", "without events", "anna");
        await application.Project();
    }

    [Fact]
    public async Task A_late_commit_keeps_its_ordering_and_prevents_the_finish_until_it_is_imported()
    {
        await CreateTables();
        await using var slow = new NpgsqlConnection(Database);
        await slow.OpenAsync();
        await using var transaction = await slow.BeginTransactionAsync();
        await using (var insert = new NpgsqlCommand(Insert("late", 2), slow)) await insert.ExecuteNonQueryAsync();
        await Sql(Insert("prompt", 40));

        await Fails("import --finish", ExitCode.Unknown, "still writes");
        await Fails("export --replace", ExitCode.Failed, "not finished");
        await transaction.CommitAsync();

        Assert.Equal(2, (await Done("import --finish")).Number("added_events"));
        await AssertExportChangesNoRow(offset: 3);
    }

    [Fact]
    public async Task An_import_that_exceeds_the_limit_of_its_bucket_is_refused_before_it_begins()
    {
        await CreateTables();
        await Sql(Insert("large", 30, bytes: 100_000));
        var created = await JsonOutputSpec.Kv(
            ["bucket", "create", _name, "--policy", "strong", "--max-bytes", "1MiB", "--node", $"127.0.0.1:{node.HttpPort}"]);
        Assert.Equal(ExitCode.Done, created.Item1);

        await Fails("import --timeout 1", ExitCode.Failed, "would hold about");
    }

    [Fact]
    public async Task An_import_resumes_where_it_was_interrupted_and_stops_if_another_takes_over()
    {
        await CreateTables();
        await Sql(Insert("large", 200, bytes: 100_000));
        await using var client = await KvClient.ConnectAsync([Contact], HangGuard.ClientOptions);
        using var source = new PostgresSource(Open(isReadOnly: true));
        var first = new List<long>();
        var second = new List<long>();
        var interrupted = new JournalImport(source, JournalOf(client), (_, ordering) =>
        {
            first.Add(ordering);
            if (ordering > 100) throw new OperationCanceledException();
        });
        var superseded = new JournalImport(source, JournalOf(client), (step, ordering) =>
        {
            if (step.StartsWith("copying events", StringComparison.Ordinal)) second.Add(ordering);
            if (step == "copying snapshots") Assert.Equal(0, Wait(() => Done("import --finish")).Number("added_events"));
        });

        await Assert.ThrowsAsync<OperationCanceledException>(() => interrupted.Run(finishes: false));
        await Assert.ThrowsAsync<TransferAbortedException>(() => superseded.Run(finishes: false));

        source.Dispose();
        Assert.True(second[0] > first[^1]);
        await AssertExportChangesNoRow(offset: 120);
    }

    [Fact]
    public async Task Another_database_is_refused_and_so_are_rows_that_were_removed_by_hand()
    {
        await CreateTables();
        await Sql(Insert("erased", 3));
        await Done("import");

        await Sql("DELETE FROM journal WHERE persistence_id = 'erased' AND sequence_number = 2");
        await Fails("import --finish", ExitCode.Unknown, "The source has 3 events, and the journal 4");
        await Sql("DELETE FROM journal WHERE persistence_id = 'erased'");
        await Fails("import --finish", ExitCode.Failed, "ahead of the source for 'erased'");

        Assert.Equal(ExitCode.Done, (await Kv("purge erased --yes", [])).Code);
        Assert.Equal(1, (await Done("import --finish")).Number("events"));
    }

    [Fact]
    public async Task An_export_is_rolled_back_if_the_application_still_writes()
    {
        await CreateTables();
        var before = await Sql(LiveRows);
        await using var application = new LedgerApplication();
        await application.StartOnKvStore(Contact, _name);
        await application.Recover("anna");
        await Fails("export --replace", ExitCode.Failed, "is empty");
        await application.Append("anna");
        await Fails("import", ExitCode.Failed, "cannot be merged");
        await using var client = await KvClient.ConnectAsync([Contact], HangGuard.ClientOptions);
        using (var target = new PostgresTarget(Open(isReadOnly: false), replaces: true))
        {
            var export = new JournalExport(JournalOf(client), target, ";", (step, _) => Wait(async () =>
            {
                if (step == "writing journal") await application.Append("anna");
                return step;
            }));
            await Assert.ThrowsAsync<TransferAbortedException>(() => export.Run([]));
        }
        Assert.Equal(before, await Sql(LiveRows));
    }

    [Fact]
    public async Task An_export_drops_the_manifests_of_event_adapters_only_on_request()
    {
        await CreateTables();
        var before = await Sql(LiveRows);
        await using var application = new LedgerApplication();
        await application.StartOnKvStore(Contact, _name, $$"""
            , event-adapters.versioned = "{{typeof(VersionedAdapter).FullName}}, KvStore.Cli.Tests"
            event-adapter-bindings { "Akka.Persistence.Journal.Tagged, Akka.Persistence" = versioned }
            """);
        await application.Append("anna");

        await Fails("export --replace", ExitCode.Failed, "--without-adapter-manifests");
        Assert.Equal(before, await Sql(LiveRows));
        Assert.Equal(1, (await Done("export --replace --without-adapter-manifests")).Number("events"));
    }

    [Fact]
    public async Task Files_carry_every_column_in_both_directions()
    {
        await CreateTables();
        await Sql(Insert(Odd, 20));
        var saved = Directory.CreateDirectory($"{node.Folder}/{_name}").FullName;
        var exported = $"{node.Folder}/{_name}/out";
        await using var connection = new NpgsqlConnection(Database);
        await connection.OpenAsync();
        foreach (var table in (string[])["journal", "tags", "snapshot"])
        {
            using var text = await connection.BeginTextExportAsync($"COPY {table} TO STDOUT (FORMAT csv, HEADER)");
            await File.WriteAllTextAsync($"{saved}/{table}.csv", await text.ReadToEndAsync());
        }

        await Done("import --finish", "--files", saved);
        await Done("export --snapshot-dates", "--files", exported);
        await JsonOutputSpec.Kv("bucket", "drop", _name, "--yes", "--node", $"127.0.0.1:{node.HttpPort}");
        await Done("import --finish", "--files", exported);

        await AssertExportChangesNoRow(offset: 7);
    }

    [Fact]
    public async Task Custom_names_are_mapped_and_a_row_without_a_serializer_is_read_by_its_type()
    {
        await using var application = new LedgerApplication();
        await application.StartOnSql(Database, "default", "TagTable");
        await application.Append("anna");
        await application.Stop();
        await Sql($"""
            UPDATE journal SET identifier = NULL, manifest = '{typeof(Ledger.Entry).AssemblyQualifiedName}';
            ALTER TABLE journal RENAME message TO "Body"; ALTER TABLE tags RENAME TO labels; ALTER SCHEMA public RENAME TO "App"
            """);

        await Fails("import", ExitCode.Failed, "--schema");
        await Fails("import --schema App", ExitCode.Failed, "--map journal.message=NAME");
        await Fails("import --schema App --map journal.message=Body", ExitCode.Failed, "--map tags=NAME");
        await Done("import --schema App --map journal.message=Body --map tags=labels --finish");

        await application.StartOnKvStore(Contact, _name);
        await application.Project();
    }

    private static T Wait<T>(Func<Task<T>> work) => Task.Run(work).GetAwaiter().GetResult();

    private static string Insert(string id, int events, int bytes = 3) => $"""
        WITH added AS (
            INSERT INTO journal (deleted, persistence_id, sequence_number, created, message, identifier, manifest)
            SELECT false, '{id}', n, 1000 + n, int4send(-n) || repeat('x', {bytes})::bytea, nullif(-n, -1), 'Type, Assembly'
            FROM generate_series(1, {events}) n RETURNING *)
        INSERT INTO tags (ordering_id, tag, persistence_id, sequence_nr)
        SELECT ordering, '{Ledger.Tag}', persistence_id, sequence_number FROM added
        """;

    private async Task CreateTables()
    {
        await using var application = new LedgerApplication();
        await application.StartOnSql(Database, "default", "TagTable");
        await application.Compact("first", "note");
        await application.Append("first");
    }

    /// <summary>The offset stays the same only if its event is in the tag's index.</summary>
    private async Task AssertExportChangesNoRow(int offset)
    {
        var before = await Sql(LiveRows);
        var report = await Done($"export --replace --offset {Ledger.Tag}={offset} --offset {offset}");
        Assert.Equal(before, await Sql(LiveRows));
        Assert.Equal([offset, offset], report.Items("offsets").Select(one => one.Number("sql_offset")));
    }

    private PostgresDatabase Open(bool isReadOnly) =>
        new(Database, schema: null, new SqlMapping(new Dictionary<string, string>()), isReadOnly, CancellationToken.None);

    private ClusterJournal JournalOf(KvClient client) =>
        new(client, BucketName.Create(_name), HangGuard.Timeout, CancellationToken.None);

    private async Task<object?> Sql(string statement, string? connectionString = null)
    {
        await using var connection = new NpgsqlConnection($"{connectionString ?? Database};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(statement, connection);
        return await command.ExecuteScalarAsync();
    }

    private Task<(int Code, string Output, string Errors)> Kv(string line, string[] place) =>
        JsonOutputSpec.Kv(["journal", .. line.Split(' '), .. place, "--bucket", _name, "--node", $"127.0.0.1:{node.HttpPort}"]);

    private async Task<JsonElement> Done(string line, params string[] place)
    {
        var (code, output, errors) = await Kv($"{line} --json", place.Length > 0 ? place : ["--postgres", Database]);
        Assert.True(code == ExitCode.Done, $"{line}: {errors}");
        return JsonSerializer.Deserialize<JsonElement>(output);
    }

    private async Task Fails(string line, int expected, string words)
    {
        var (code, _, errors) = await Kv(line, ["--postgres", Database]);
        Assert.True(code == expected && errors.Contains(words, StringComparison.Ordinal), $"{line}: {code} {errors}");
    }

    public sealed class VersionedAdapter : IEventAdapter
    {
        public string Manifest(object evt) => "v2";

        public object ToJournal(object evt) => evt;

        public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Single(evt);
    }

    public sealed class Server : IDisposable
    {
        private readonly PostgresServer _server = new(FreePorts.Next());

        public string ConnectionString => _server.ConnectionString;

        public void Dispose() => _server.Dispose();
    }
}

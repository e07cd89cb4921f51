using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Persistence;
using KvStore.Persistence.Projections;
using KvStore.Persistence.Query;
using KvStore.Persistence.Storage;

namespace KvStore.Hosting.Tests;

/// <summary>Runs kv restore against an application that has opened its journal.</summary>
[Trait("Run", "Release")]
public sealed class JournalRestoreSpec : IAsyncLifetime
{
    private const string Selected = "restore saved --bucket journal --yes", Refusal = "two journals cannot be merged";

    private HostGroup Group { get; } = new(1) { Application = (akka, _) => akka.WithKvStorePersistence() };

    private TestHost Host => Group[0];

    public Task InitializeAsync()
    {
        Host.Options!.HttpPort = FreePorts.Next();
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await Group.DisposeAsync();

    [Fact]
    public async Task A_restore_replaces_an_unused_journal_only_on_request_and_fails_instead_of_skipping_one()
    {
        await Group.Start();
        var keys = Host.Client.Bucket<string>("journal");
        await Host.AskDiary("saved");
        await Kv("backup saved", 0, "");
        await Kv(Selected, 1, Refusal);

        await StartAfresh(Diary.Snapshot);
        await Kv(Selected, 1, Refusal);
        await StartAfresh(Diary.Read);
        await keys.SetAsync("other", "key");
        await Kv(Selected, 1, Refusal);

        await StartAfresh(Diary.Read);
        await Kv("restore saved", 1, "requires an empty cluster");
        await Kv(Selected, 1, "--bucket journal --replace");
        await Kv($"{Selected} --replace", 0, "in place of an unused one");
        await Reopen();
        Assert.Equal("saved", await Host.AskDiary(Diary.Read));
        await Kv(Selected, 0, "restored from this backup already");
        Assert.Empty(await Host.System.ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier)
            .CurrentEventsByTag("first used after the backup", Offset.Sequence(7))
            .RunWith(Sink.Seq<EventEnvelope>(), Host.System));

        await keys.SetAsync("akka-persistence-journal", "format=1 slices=8 all-events=on restoring=1/monday");
        await Kv("backup partial", 0, "");
        await StartAfresh(Diary.Read);
        await Kv("restore partial --bucket journal --yes", 1, "was copied during a restore");
    }

    [Fact]
    public async Task A_journal_in_a_Redis_database_without_keys_is_restored()
    {
        Group.Application = (akka, _) => akka
            .AddHocon("kv-store.cluster.policy = strong", HoconAddMode.Prepend).WithKvStorePersistence(new() { Bucket = "db1" });
        await Group.Start();
        await Host.AskDiary("saved");
        await Kv("backup saved", 0, "");
        await StartAfresh(Diary.Read);

        await Kv("restore saved --bucket db1 --replace --yes", 0, "in place of an unused one");

        await Reopen();
        Assert.Equal("saved", await Host.AskDiary(Diary.Read));
    }

    [Fact]
    public async Task A_journal_is_restored_under_another_name_beside_the_live_one()
    {
        await Group.Start();
        await Host.AskDiary("saved");
        await Kv("backup saved", 0, "");
        await Kv($"{Selected} --as copy", 0, "bucket copy also gets an event journal");
        await Kv("backup both", 0, "");
        await StartAfresh(Diary.Read);

        await Kv("restore both --bucket copy --as journal --replace --yes", 0, "in place of an unused one");

        await Reopen();
        Assert.Equal("saved", await Host.AskDiary(Diary.Read));
    }

    [Fact]
    public async Task A_projection_refuses_a_new_journal_and_continues_in_the_restored_one()
    {
        await Group.Start();
        var projection = Counter("count");
        await Host.AskDiary("saved");
        await CatchUp(projection);
        await Kv("backup saved", 0, "");
        await StartAfresh(Diary.Read);
        Assert.Matches("Rebuild it", (await Assert.ThrowsAsync<KvException>(() => CatchUp(projection))).Message);

        await Kv($"{Selected} --replace", 0, "in place of an unused one");
        await Reopen();
        await Host.AskDiary("later");
        Assert.Null(await CatchUp(projection));
        Assert.Equal(2, await projection.GetAsync<int>("events"));
    }

    [Fact]
    public async Task A_projection_of_the_journal_that_a_restore_has_replaced_is_refused()
    {
        await Group.Start();
        await Host.AskDiary("saved");
        await Host.AskDiary("saved too");
        await Kv("backup saved", 0, "");
        await StartAfresh("discarded");
        var projection = Counter("count");
        await CatchUp(projection);
        await StartAfresh(Diary.Read);
        await Kv($"{Selected} --replace", 0, "in place of an unused one");
        await Reopen();

        Assert.Matches("another journal", (await Assert.ThrowsAsync<KvException>(() => CatchUp(projection))).Message);
        await projection.RebuildAsync();
        Assert.Null(await CatchUp(projection));
        Assert.Equal(2, await projection.GetAsync<int>("events"));
    }

    [Fact]
    public async Task Only_a_projection_that_is_ahead_of_the_restored_journal_has_a_problem()
    {
        await Group.Start();
        var level = Counter("level");
        var ahead = Counter("ahead");
        await Host.AskDiary("deleted");
        await CatchUp(level);
        await (await level.Journal.Open()).Delete(Key.Of("diary"), to: 1);
        await Kv("backup saved", 0, "");
        await Host.AskDiary("lost");
        await CatchUp(ahead);
        await StartAfresh(Diary.Read);
        await Kv($"{Selected} --replace", 0, "in place of an unused one");
        await Reopen();

        Assert.Matches("restored.*Rebuild", (await ahead.GetStatusAsync()).Problem);
        await Host.AskDiary("later");
        Assert.Null(await CatchUp(level));
        Assert.Matches("restored.*Rebuild", await CatchUp(ahead));
        await ahead.RebuildAsync();
        Assert.Null(await CatchUp(ahead));
        Assert.Equal(1, await ahead.GetAsync<int>("events"));
    }

    [Fact]
    public async Task A_projection_that_is_ahead_of_a_physically_restored_journal_has_a_problem_until_that_is_cleared()
    {
        await Group.Start();
        await Host.AskDiary("saved");
        await CatchUp(Counter("level"));
        await Kv("backup saved", 0, "");
        await Host.AskDiary("lost");
        await CatchUp(Counter("ahead"));
        await Kv("backup later", 0, "");
        await RestoreDirectory("saved");
        await Kv("restore later --bucket projection-ahead --yes", 0, "");
        var level = Counter("level");
        var ahead = Counter("ahead");

        Assert.Matches("restored.*Rebuild", (await ahead.GetStatusAsync()).Problem);
        await Host.AskDiary("new");
        Assert.Null(await CatchUp(level));
        Assert.Matches("restored.*Rebuild", await CatchUp(ahead));
        await Kv($"delete {ProjectionKeys.Defect} --bucket projection-ahead", 0, "");
        Assert.Null(await CatchUp(ahead));
    }

    [Fact]
    public async Task A_query_refuses_the_offset_of_a_journal_that_was_emptied_after_a_physical_restore()
    {
        await Group.Start();
        await Host.AskDiary("saved");
        await Kv("backup saved", 0, "");
        await RestoreDirectory("saved");
        await Host.AskDiary("first");
        await Host.AskDiary("second");
        var saved = (await EventsAfter(Offset.NoOffset()))[^1].Offset;

        await StartAfresh(Diary.Read);

        var problem = await Assert.ThrowsAnyAsync<Exception>(() => EventsAfter(saved));
        Assert.Contains("would skip new events", problem.GetBaseException().Message, StringComparison.Ordinal);

        async Task<IReadOnlyList<EventEnvelope>> EventsAfter(Offset offset) =>
            await PersistenceQuery.Get(Host.System).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier)
                .CurrentAllEvents(offset).RunWith(Sink.Seq<EventEnvelope>(), Host.System);
    }

    [Fact]
    public async Task A_projection_is_restored_only_into_an_empty_bucket()
    {
        const string restore = "restore saved --bucket projection-count --yes";
        await Group.Start();
        var projection = Counter("count");
        await Host.AskDiary("saved");
        await CatchUp(projection);
        await Kv("backup saved", 0, "");
        await Host.AskDiary("later");
        await CatchUp(projection);

        await Kv(restore, 1, "kv bucket empty projection-count");
        await Kv($"{restore} --replace", 1, "kv bucket empty projection-count");
        await Kv($"{restore} --replace --match ev*", 1, "only be restored together");
        await Kv("bucket empty projection-count --yes", 0, "");
        await Kv($"{restore} --match ev*", 1, "only be restored together");
        await Kv($"{restore} --match ev* --as copy", 0, "");
        await Kv(restore, 0, "");

        Assert.Null(await CatchUp(projection));
        Assert.Equal(2, await projection.GetAsync<int>("events"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --keep-existing")]
    [InlineData(" --match ev*")]
    public async Task An_imported_projection_has_a_problem_until_it_is_rebuilt(string options)
    {
        await Group.Start();
        var projection = Counter("count");
        await Host.AskDiary("saved");
        await CatchUp(projection);
        await Kv("export saved.jsonl --bucket projection-count", 0, "");
        await Host.AskDiary("later");
        await CatchUp(projection);

        await Kv($"import saved.jsonl --yes{options}", 0, "rebuild");

        Assert.Matches("imported.*Rebuild", await CatchUp(projection));
        await projection.RebuildAsync();
        Assert.Null(await CatchUp(projection));
        Assert.Equal(2, await projection.GetAsync<int>("events"));
    }

    [Fact]
    public async Task A_physically_restored_journal_refuses_the_projection_of_an_unrelated_cluster()
    {
        await Group.Start();
        await Host.AskDiary("unrelated");
        await CatchUp(Counter("count"));
        await Kv("backup unrelated", 0, "");
        await Group.Stop();
        Host.Options!.DataDirectory += "-second";
        await Group.Start();
        await Host.AskDiary("saved");
        await Kv("backup saved", 0, "");
        await RestoreDirectory("saved");

        await Kv("restore unrelated --bucket projection-count --yes", 0, "");

        Assert.Matches("another journal", (await Assert.ThrowsAsync<KvException>(() => CatchUp(Counter("count")))).Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_projection_notices_an_event_that_was_deleted_next_to_a_physical_restore(bool isBefore)
    {
        await Group.Start();
        await Host.AskDiary("handled");
        await CatchUp(Counter("count"));
        if (isBefore) await Host.AskDiary("deleted");
        await Kv("backup saved", 0, "");
        await RestoreDirectory("saved");
        if (!isBefore) await Host.AskDiary("deleted");
        await Host.AskDiary("kept");
        var projection = Counter("count");

        await (await projection.Journal.Open()).Delete(Key.Of("diary"), to: 2);

        Assert.Matches("deleted before the projection handled", await CatchUp(projection));
    }

    /// <summary>Returns the problem that the projection has then.</summary>
    private static async Task<string?> CatchUp(KvProjection projection)
    {
        using var tooLong = new CancellationTokenSource(HangGuard.Timeout);
        var runner = projection.NewRunner();
        while (true)
        {
            await runner.Step(tooLong.Token);
            if (await projection.GetStatusAsync(tooLong.Token) is { Lag: 0 } status) return status.Problem;
        }
    }

    private KvProjection Counter(string name) =>
        new(Host.System, name, async (_, keys) => keys.Put("events", await keys.GetAsync<int>("events") + 1), new());

    private async Task RestoreDirectory(string backup)
    {
        await Group.Stop();
        var options = Host.Options!;
        options.DataDirectory += "-restored";
        options.RestorePlan = Path.Combine(Group.Folder, "plan.json");
        await KvCommand.Succeeds(Group, "restore", backup, "--write-plan", options.RestorePlan, "--address", Host.Address);
        await Group.Start();
    }

    private async Task StartAfresh(string command)
    {
        var store = JournalStore.Of(Host.System, KvPersistence.JournalId);
        (await store.Client.EmptyBucketAsync(store.Bucket)).EnsureDone();
        await Reopen();
        await Host.AskDiary(command);
    }

    /// <summary>The first request after the bucket was emptied fails, and makes the plugins open the journal again.</summary>
    private async Task Reopen()
    {
        var journal = await JournalStore.Of(Host.System, KvPersistence.JournalId).Open();
        await Assert.ThrowsAsync<KvException>(() => journal.Claim(Key.Of("any")));
    }

    private async Task Kv(string line, int expected, string words)
    {
        var (code, output, errors) =
            await KvCommand.Run(Group, [.. line.Split(' '), "--node", $"127.0.0.1:{Host.Options!.HttpPort}"]);
        Assert.True(code == expected && (output + errors).Contains(words, StringComparison.Ordinal), $"{line}: {output}{errors}");
    }
}

using System.Net;
using System.Text;
using System.Text.Json;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Persistence;
using KvStore.Persistence.Query;
using KvStore.Persistence.Storage;
using KvStore.TestSupport.InProcess;
using Petabridge.Cmd.Protocol;
using static KvStore.EndToEnd.JournalApplication;

namespace KvStore.EndToEnd;

/// <summary>Uses kv journal, the console and the web UI beside a running application.</summary>
[Trait("Part", "programs")]
public sealed class JournalToolsSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    private const string Markup = "<img src=x onerror=window.ran=1>", Escapes = "\u001b[2J\u009b\r";

    private static readonly byte[] Json = Encoding.UTF8.GetBytes($"{{\"note\":\"{Markup}\u009b\",\n\"n\":12345678901234567891}}");

    [Fact]
    public async Task The_command_and_the_console_show_a_journal_without_fencing_and_without_control_characters()
    {
        await using var app = new JournalApplication(Cluster, "shown");
        var entity = app.Start(Escapes);
        await Persist(entity, Json, Escapes, "plain");
        await Persist(entity, Encoding.UTF8.GetBytes(Escapes), "plain");
        await Save(app.Start("only"), new byte[3 << 20]);
        using var console = await ConsoleClient.Welcomed(new IPEndPoint(IPAddress.Loopback, Cluster.ConsolePort(2)));

        Shows(await app.Kv("ids"), "\\x1b[2J\\xc2\\x9b\\x0d\t2\t0\t\nonly\t0");
        Shows(await app.Kv("tags"), "plain\t2");
        Shows(await app.Kv("events", Escapes), "\\u009b\",\"n\":12345678901234567891}\n2\t");
        Shows(await app.Kv("snapshots", "only"), "3145728\tbase64:AAAA");
        Shows((await Cluster.Kv("journal", "list")).Output.Split('\n'), "shown\topen\t8\tyes");
        foreach (var list in (string[])["ids", "tags", "events", "events -t plain -l 1"])
            Shows((await console.Run($"journal {list} -b shown")).Lines.Split('\n'), "\\x1b[2J");

        var followed = app.Kv("tag", "plain", "--follow", "--count", "3", "--json");
        await console.Say(new ConsoleMessage.Run("journal tail -t plain -l 1 -b shown"));
        Shows([$"{await console.Hear()}"], "#2");
        Assert.Equal("3", await Persist(entity, "third", "plain"));
        Shows([$"{await console.Hear()}"], "third");
        Shows(await followed, "third");
        var first = JsonSerializer.Deserialize<JsonElement>((await followed)[0]);
        Assert.Equal(12345678901234567891, first.GetProperty("payload").GetProperty("n").GetUInt64());

        var metrics = await Task.WhenAll(Enumerable.Range(1, 3).Select(node => NodeMetrics.Current(Cluster.HttpPort(node))));
        Shows(metrics, "kv_journal_events_total");
        Assert.Matches("kv_journal_request_duration_seconds_count.*operation=\"append\"", string.Concat(metrics));
    }

    [Fact]
    public async Task The_web_UI_shows_markup_as_text_and_follows_a_tag()
    {
        await using var app = new JournalApplication(Cluster, "browsed");
        var entity = app.Start($"{Markup}/?#&");
        var clock = app.Start("clock");
        await Persist(entity, Json, Markup);
        await Persist(entity, Encoding.UTF8.GetBytes("</pre><script>window.ran=1</script>\u001b\u202e"));
        for (var number = 3; number <= 25; number++) await Persist(entity, new byte[] { 0xFF, 0 }, $"tag-{number}");
        await Save(entity, Json);
        await Persist(clock, "tick", "ticks");

        var browser = Programs.Run(
            "node", [Programs.NodeScript("page-journals.mjs"), $"http://127.0.0.1:{Cluster.HttpPort(2)}"],
            timeout: TimeSpan.FromMinutes(5));
        await Task.WhenAny(browser, Cluster.Redis(1, "BLPOP", "following", "300"));
        await Persist(clock, "tock", "ticks");

        var ended = await browser;
        Assert.True(ended.ExitCode == 0, $"{ended.Output}\n{ended.Errors}");
        Assert.Equal("26", await Persist(entity, "not fenced"));
    }

    [Fact]
    public async Task A_purge_stops_the_actor_spares_running_queries_and_leaves_no_file_with_the_id()
    {
        // Compression leaves the first occurrence of this text in a block as it is.
        const string Secret = "Qz7Xk2Vw9Jm4", Id = $"person-{Secret}";
        await using var app = new JournalApplication(Cluster, "purged");
        var queries = PersistenceQuery.Get(app.Actors).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);
        var live = Task.WhenAll(
            Reborn(queries.EventsByTag(Id, Offset.NoOffset())), Reborn(queries.AllEvents(Offset.NoOffset())),
            Reborn(queries.EventsByPersistenceId(Id, 0, long.MaxValue)));
        var entity = app.Start(Id);
        await Persist(app.Start("other"), "kept", "people");
        for (var i = 0; i < 3; i++) await Persist(entity, new byte[1 << 20], Id, "people");
        await Save(entity, Encoding.UTF8.GetBytes(Secret));
        Assert.NotEmpty(await CompactedFilesWith(Secret));

        Assert.Equal($"purged {Id}", Assert.Single(await app.Kv("purge", Id)));

        Assert.Contains("was purged", await Save(entity, Encoding.UTF8.GetBytes(Secret)), StringComparison.Ordinal);
        Assert.Contains("has been purged", await Persist(entity, Secret), StringComparison.Ordinal);
        var journal = await JournalStore.Of(app.Actors, KvPersistence.JournalId).Open();
        await Assert.ThrowsAsync<KvException>(() => journal.Claim(Key.Of(Id), snapshot: 3));
        Assert.Equal("", string.Join(' ', await CompactedFilesWith(Secret)));
        Assert.Equal($"nothing is stored for {Id}", Assert.Single(await app.Kv("purge", Id)));
        Assert.Equal("other", Assert.Single(await queries.CurrentPersistenceIds().RunWith(Sink.Seq<string>(), app.Actors)));
        Assert.Contains("kept", Assert.Single(await app.Kv("all", "--json")), StringComparison.Ordinal);

        Assert.Equal("1", await Persist(app.Start(Id), "reborn", Id));
        Assert.All(await live.WaitAsync(HangGuard.Timeout), envelope => Assert.Equal(5, envelope.SequenceNr));

        Task<EventEnvelope> Reborn(Source<EventEnvelope, Akka.NotUsed> query) =>
            query.Where(envelope => envelope.Event is "reborn").RunWith(Sink.First<EventEnvelope>(), app.Actors);
    }

    private static void Shows(string[] lines, string expected)
    {
        var text = string.Join('\n', lines);
        Assert.True(text.Contains(expected, StringComparison.Ordinal), $"{expected}? {text[..Math.Min(text.Length, 999)]}");
        Assert.DoesNotMatch(@"[\p{Cc}-[\t\n]]", text);
    }

    private async Task<List<string>> CompactedFilesWith(string text)
    {
        (await Cluster.Kv("compact")).EnsureSuccess("kv compact");
        var found = await Programs.Run("grep", ["-rlsF", text, Cluster.Folder]);
        return [.. found.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }
}

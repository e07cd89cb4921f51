namespace KvStore.Listeners.Tests.Accounts;

/// <summary>The routes and console commands on event journals.</summary>
public sealed partial class EveryRightSpec
{
    private static readonly string[] JournalLists = ["ids", "tags", "events", "snapshots"];

    [Fact]
    public async Task Reading_a_journal_needs_its_whole_bucket_and_a_purge_is_audited_without_the_id()
    {
        const string Journal = "/v1/journals/events";
        using var admin = new HttpCaller(Fixture, "admin");
        await admin.Json("PUT /v1/buckets/events?policy=strong");
        await admin.Json("PUT /v1/buckets/events/keys/akka-persistence-journal", "format=1 slices=1 all-events=off");
        foreach (var account in (string[])["reader", "key-reader", "bucket-writer"])
        {
            using var caller = new HttpCaller(Fixture, account);
            using var console = await ConsoleOf(account);
            var mayRead = account == "reader";
            Assert.Equal(mayRead ? 1 : 0, (await caller.Json("GET /v1/journals")).GetProperty("items").GetArrayLength());
            Assert.Equal(mayRead ? 404 : 403, await caller.Status($"GET {Journal}-missing/ids"));
            Assert.Equal(!mayRead, await IsDeniedAtConsole(console, "journal tail -b events", account));
            foreach (var list in JournalLists)
            {
                var name = list == "events" ? "tag" : "id";
                Assert.Equal(mayRead ? 200 : 403, await caller.Status($"GET {Journal}/{list}?{name}=a"));
                Assert.Equal(!mayRead, await IsDeniedAtConsole(console, $"journal {list} -b events", account));
            }
        }
        foreach (var wrong in (string[])["events", "events?id=", "events?id=a&tag=b", "ids?limit=0", "tags?after=*", "snapshots"])
            Assert.Equal((wrong, 400), (wrong, await admin.Status($"GET {Journal}/{wrong}")));
        await admin.Json($"POST {Journal}/purge?id=anna");
        Assert.Contains(
            await admin.Audit("account=admin&limit=10000"),
            entry => entry.EndsWith("journal purge | bucket=events | done", StringComparison.Ordinal));
        await admin.Json("DELETE /v1/buckets/events");
    }
}

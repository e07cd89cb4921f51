using KvStore.Core.Accounts;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>The routes of change feeds.</summary>
public sealed partial class EveryRightSpec
{
    private static readonly string[] FeedRoutes =
    [
        "GET /v1/buckets/{bucket}/changes", "POST /v1/buckets/{bucket}/changes",
        "PUT /v1/buckets/{bucket}/changes/readers/{reader} ?position={position}",
        "GET /v1/buckets/{bucket}/changes/readers/{reader}", "DELETE /v1/buckets/{bucket}/changes/readers/{reader}",
    ];

    [Fact]
    public async Task A_change_feed_needs_its_whole_bucket_and_each_account_has_its_own_readers()
    {
        const string Reader = "/v1/buckets/followed/changes/readers/shared";
        using var admin = new HttpCaller(Fixture, "admin");
        await admin.Json("PUT /v1/buckets/followed?changes=1h");
        var position = (await admin.Json("GET /v1/buckets/followed/changes?from=now")).GetProperty("position").GetString();
        await admin.Json($"PUT {Reader}?position={position}");

        foreach (var account in (string[])["reader", "key-reader", "bucket-writer"])
        {
            using var caller = new HttpCaller(Fixture, account);
            foreach (var route in FeedRoutes)
            {
                var request = route.Replace("{bucket}", "followed", StringComparison.Ordinal)
                    .Replace("{reader}", "shared", StringComparison.Ordinal)
                    .Replace(" ?position={position}", $"?position={position}", StringComparison.Ordinal);
                Assert.Equal((account, route, account == "reader" ? 200 : 403), (account, route, await caller.Status(request)));
            }
        }

        Assert.Equal(position, (await admin.Json($"GET {Reader}")).GetProperty("position").GetString());
        await admin.Json("DELETE /v1/buckets/followed");
    }

    [Fact]
    public async Task A_change_feed_needs_the_command_that_reads_keys_of_every_type()
    {
        using var admin = new HttpCaller(Fixture, "admin");
        await admin.Json("PUT /v1/buckets/hashes?changes=1h");
        await Fixture.Create("no-hashes", Rights.Of(Role.Read));
        await admin.Json("PATCH /v1/accounts/no-hashes", """{"commands":["-@hash","-dump"]}""");
        using var caller = new HttpCaller(Fixture, "no-hashes");

        var status = await caller.Status("GET /v1/buckets/hashes/changes");

        await admin.Json("DELETE /v1/accounts/no-hashes");
        await admin.Json("DELETE /v1/buckets/hashes");
        Assert.Equal(403, status);
    }
}

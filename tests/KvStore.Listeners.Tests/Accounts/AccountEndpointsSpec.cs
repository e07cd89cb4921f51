using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.Http.Api;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests the HTTP routes that change accounts, and their entries in the audit log.</summary>
public sealed class AccountEndpointsSpec(AccountsFixture node) : IClassFixture<AccountsFixture>
{
    [Theory]
    [InlineData(400, "PUT /v1/accounts/new", """{"password":"top secret"}""")]
    [InlineData(400, "PUT /v1/accounts/new", """{"role":"root"}""")]
    [InlineData(400, "PUT /v1/accounts/new", """{"role":"admin","keys":["a*"]}""")]
    [InlineData(400, "PUT /v1/accounts/new", """{"role":"read","keys":[null]}""")]
    [InlineData(400, "PUT /v1/accounts/new", """{"role":"read","keys":["\ud800"]}""")]
    [InlineData(400, "PUT /v1/accounts/new", """{"role":"read","bucket":["a"]}""")]
    [InlineData(400, "PUT /v1/accounts/new", """{"role":"read","password":"secret"}""")]
    [InlineData(400, "PUT /v1/accounts/new", """{"role":"read","password":"top secret","generate_password":true}""")]
    [InlineData(400, "PUT /v1/accounts/new", """{"role":"read","password":top secret}""")]
    [InlineData(400, "PUT /v1/accounts/new?password=top+secret", """{"role":"read"}""")]
    [InlineData(400, "PUT /v1/accounts/-new", """{"role":"read"}""")]
    [InlineData(409, "PUT /v1/accounts/reader", """{"role":"read"}""")]
    [InlineData(400, "PATCH /v1/accounts/reader", "{}")]
    [InlineData(400, "PATCH /v1/accounts/reader", """{"password":"top secret"}""")]
    [InlineData(404, "PATCH /v1/accounts/nobody", """{"enabled":false}""")]
    [InlineData(409, "DELETE /v1/accounts/default", null)]
    [InlineData(400, "DELETE /v1/accounts/reader/passwords/..", null)]
    [InlineData(400, "POST /v1/accounts/reader/passwords", null)]
    [InlineData(409, "DELETE /v1/accounts/reader/passwords/older", null)]
    [InlineData(409, "DELETE /v1/accounts/reader/passwords/top-secret", null)]
    [InlineData(409, "DELETE /v1/accounts/reader/access-keys/top-secret", null)]
    [InlineData(409, "POST /v1/accounts/reader/certificates?name=writer", null)]
    [InlineData(400, "POST /v1/revoked-certificates?issuer=CN%3Da&serial=xyz", null)]
    [InlineData(400, "POST /v1/revoked-certificates?issuer=CN%3DM%5CC3%5CBCller&serial=1", null)]
    [InlineData(404, "DELETE /v1/revoked-certificates?issuer=CN%3Da&serial=1", null)]
    public async Task An_invalid_change_is_refused_and_audited_without_its_secret(int status, string request, string? body)
    {
        using var admin = new HttpCaller(node, "admin");
        var epoch = node.Node.Ring.Epoch;
        var entries = (await admin.Audit("outcome=refused")).Length;
        var reply = await admin.Send(request, body);
        Assert.Equal((status, epoch), (reply.Status, node.Node.Ring.Epoch));
        Assert.Contains("Nothing was changed", reply.Body, StringComparison.Ordinal);
        var audited = await admin.Audit("outcome=refused");
        Assert.Equal(entries + 1, audited.Length);
        Assert.DoesNotContain("secret", reply.Body + string.Concat(audited), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("keys", "public:*")]
    [InlineData("channels", "public:*")]
    [InlineData("commands", "-@write")]
    public async Task A_restriction_that_a_selector_would_override_needs_a_role(string field, string value)
    {
        using var admin = new HttpCaller(node, "admin");
        var name = $"selective-{field}";
        var rights = StoredRules.Read(Rights.Of(Role.Write), ["+get", "(", "~secret:*", "&secret:*", "+@all", ")"])!;
        await node.Create(name, rights);

        var refused = await admin.Send($"PATCH /v1/accounts/{name}", $$"""{"{{field}}":["{{value}}"]}""");
        await admin.Send($"PATCH /v1/accounts/{name}", $$"""{"role":"write","{{field}}":["{{value}}"]}""");

        Assert.Equal(409, refused.Status);
        Assert.Contains("selectors", refused.Body, StringComparison.Ordinal);
        Assert.Empty(node.Node.Accounts.Catalogue.Find(name)!.Rights.Selectors);
    }

    [Theory]
    [InlineData("limit=0")]
    [InlineData("limit=10001")]
    [InlineData("since=yesterday")]
    [InlineData("outcome=fine")]
    [InlineData("user=admin")]
    public async Task An_invalid_query_of_the_audit_log_is_refused(string query)
    {
        using var admin = new HttpCaller(node, "admin");
        Assert.Equal(400, await admin.Status($"GET /v1/audit?{query}"));
    }

    [Fact]
    public async Task An_account_replaces_its_own_password_without_a_gap_and_can_change_nothing_else()
    {
        await node.Create("anna", Rights.Of(Role.Read));
        using var old = new HttpCaller(node, "anna");
        var first = node.Node.Accounts.Catalogue.Find("anna")!.Passwords[0].Id;
        Assert.Equal(409, await old.Status($"DELETE /v1/accounts/anna/passwords/{first}"));
        var added = await old.Json("POST /v1/accounts/anna/passwords", new { generate_password = true });
        using var renewed = new HttpCaller(node, "anna", added.GetProperty("password").GetString());
        await renewed.Json("GET /v1/accounts/anna");
        Assert.Equal(403, await old.Status("PATCH /v1/accounts/anna", new { role = "admin" }));
        Assert.Equal(403, await old.Status("POST /v1/accounts/anna/access-keys"));

        // The request revokes its own login, and still gets its reply.
        await old.Json("DELETE /v1/accounts/anna/passwords/older");
        Assert.Equal((401, 200), (await old.Status("GET /v1/whoami"), await renewed.Status("GET /v1/whoami")));
        using var admin = new HttpCaller(node, "admin");
        Assert.Equal(
            [
                $"anna | http | account password add | account=anna password_id={added.GetProperty("password_id")} | done",
                $"anna | http | account password remove | account=anna password_id={first} | done",
            ],
            await admin.Audit("account=anna&outcome=done"));
    }

    [Fact]
    public async Task An_account_that_is_not_an_admin_can_set_only_a_few_passwords_in_a_minute()
    {
        using var writer = new HttpCaller(node, "writer");
        var statuses = new List<int>();
        for (var i = 0; i < 6; i++)
            statuses.Add(await writer.Status("POST /v1/accounts/writer/passwords", new { password = "x" }));
        Assert.Equal([400, 400, 400, 400, 400, 429], statuses);

        var time = new FakeTimeProvider();
        var counter = new MinuteCounter(time);
        Assert.Equal([1, 2, 1], (int[])[counter.Add("a"), counter.Add("a"), counter.Add("b")]);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(1, counter.Add("a"));
    }

    [Fact]
    public async Task No_reply_repeats_a_secret_or_shows_what_is_stored_of_it()
    {
        await node.Create("signer", Rights.Of(Role.Read));
        using var admin = new HttpCaller(node, "admin");
        var secret = (await admin.Json("POST /v1/accounts/signer/access-keys")).GetProperty("secret_access_key").GetString()!;
        var account = node.Node.Accounts.Catalogue.Find("signer")!;
        Assert.Equal(secret, account.AccessKeys[0].Decrypt(AccountsFixture.ClusterSecret));

        ReadOnlyMemory<byte>[] stored = [account.Passwords[0].Hash, account.AccessKeys[0].EncryptedSecret];
        string[] forms =
        [
            secret, .. stored.Select(bytes => Convert.ToBase64String(bytes.Span)),
            .. stored.Select(bytes => Convert.ToHexString(bytes.Span)),
        ];
        foreach (var path in (string[])["accounts", "accounts/signer", "audit", "status", "ring", "restore"])
        {
            var body = await admin.Json($"GET /v1/{path}");
            var text = JsonSerializer.Serialize(body).Replace("\\u002B", "+", StringComparison.Ordinal);
            Assert.All(forms, form => Assert.DoesNotContain(form, text, StringComparison.OrdinalIgnoreCase));
            if (path == "restore")
                Assert.True(Wire.WireCodec.DecodeRing(body.GetProperty("ring").GetBytesFromBase64()).Accounts.IsEmpty);
        }
    }
}

using KvStore.Listeners.Tests.Redis.Announcements;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests how the account <c>default</c> is locked and opened at ports without a password.</summary>
public sealed class OpenDefaultSpec(OpenDefaultSpec.OpenNode node) : IClassFixture<OpenDefaultSpec.OpenNode>
{
    [Theory]
    [InlineData("resetpass")]
    [InlineData("nopass resetpass")]
    [InlineData("reset on ~* &* +@all")]
    [InlineData(">old-password", "<old-password")]
    [InlineData(">old-password", "off resetpass", "on")]
    public async Task Without_passwords_it_is_locked_until_nopass(params string[] changes)
    {
        using var admin = node.Redis("admin");
        using var http = new HttpCaller(node, account: null);
        foreach (var rules in changes) Assert.Equal("+OK", admin.Say($"ACL SETUSER default {rules}"));
        using var stranger = new RawRedis(node.RedisPort);
        Assert.StartsWith("-NOAUTH", stranger.Ask("GET", "fruit"), StringComparison.Ordinal);
        Assert.Equal(401, await http.Status("GET /v1/whoami"));
        Assert.DoesNotContain("nopass", admin.Say("ACL LIST"), StringComparison.Ordinal);

        Assert.Equal("+OK", admin.Say("ACL SETUSER default nopass"));
        Assert.Equal(200, await http.Status("GET /v1/whoami"));
    }

    [Fact]
    public async Task The_HTTP_API_locks_and_opens_it_and_no_other_account()
    {
        using HttpCaller admin = new(node, "admin"), stranger = new(node, account: null);
        foreach (var anonymous in (bool[])[false, true])
        {
            var changed = await admin.Json("PATCH /v1/accounts/default", new { anonymous });
            Assert.Equal(anonymous, changed.GetProperty("account").GetProperty("anonymous").GetBoolean());
            Assert.Equal(anonymous ? 200 : 401, await stranger.Status("GET /v1/whoami"));
            Assert.Equal(400, await admin.Status("PATCH /v1/accounts/reader", new { anonymous }));
        }
    }

    [Fact]
    public void The_setting_allows_short_passwords_and_accounts_without_one()
    {
        using RawRedis admin = node.Redis("admin"), client = new(node.RedisPort), later = new(node.RedisPort);
        Assert.Equal("+OK", admin.Say("ACL SETUSER guest on nopass +ping"));
        Assert.Equal("+OK", client.Say("AUTH guest anything"));
        Assert.Equal("+OK", admin.Say("ACL SETUSER guest >p"));
        client.AssertClosed();
        Assert.Equal("+OK", later.Say("AUTH guest p"));
    }

    public sealed class OpenNode : AccountsFixture
    {
        public OpenNode() => Settings =
        [
            "kv-store.listeners.http.password=\"\"", "kv-store.listeners.resp.password=\"\"",
            "kv-store.accounts.min-password-length=0",
        ];
    }
}

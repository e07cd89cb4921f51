using System.Net;
using KvStore.Listeners.Tests.Redis.Announcements;
using Petabridge.Cmd.Protocol;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests that a password at one port makes the others require a login.</summary>
public sealed class SinglePasswordSpec : IAsyncLifetime
{
    private const string Resp = "kv-store.listeners.resp.password", Http = "kv-store.listeners.http.password";
    private const string Console = "petabridge.cmd.password";

    private AccountsFixture _node = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_password_at_the_Redis_port_closes_the_HTTP_port()
    {
        await Start($"{Http}=\"\"");

        await AssertHttpNeedsLogin();
    }

    [Theory]
    [InlineData(Resp)]
    [InlineData(Console)]
    public async Task A_password_at_another_port_closes_the_remoting_port(string port)
    {
        await Start(port == Resp ? [$"{Http}=\"\""] : [$"{Http}=\"\"", $"{Resp}=\"\"", $"{Console}=secret"]);
        await using var program = new TextClient(_node);

        Assert.StartsWith("NOAUTH ", await program.Ask("put text 1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_password_at_the_HTTP_port_closes_the_Redis_ports_and_the_console()
    {
        await Start($"{Resp}=\"\"");

        AssertRedisNeedsLogin(_node.RedisPort);
        AssertRedisNeedsLogin(_node.RedisClusterPort);
        await AssertConsoleNeedsLogin();
    }

    [Fact]
    public async Task A_password_at_the_console_closes_the_other_ports()
    {
        await Start($"{Resp}=\"\"", $"{Http}=\"\"", $"{Console}=secret");

        AssertRedisNeedsLogin(_node.RedisPort);
        await AssertHttpNeedsLogin();
    }

    [Fact]
    public async Task Required_client_certificates_close_the_console()
    {
        _node = new AccountsFixture
        {
            UsesTls = true, Settings = [$"{Resp}=\"\"", $"{Http}=\"\"", "kv-store.tls.client-certificates=required"],
        };
        await _node.InitializeAsync();

        await AssertConsoleNeedsLogin();
    }

    private Task Start(params string[] settings)
    {
        _node = new AccountsFixture { Settings = settings };
        return _node.InitializeAsync();
    }

    private async Task AssertHttpNeedsLogin()
    {
        using HttpCaller stranger = new(_node, account: null), guesser = new(_node, "default", "a guess");
        foreach (var caller in (HttpCaller[])[stranger, guesser])
        {
            var (status, body) = await caller.Send("GET /v1/accounts");
            Assert.Equal(401, status);
            Assert.Contains(Http, body, StringComparison.Ordinal);
        }
        Assert.Equal(401, await stranger.Status("PUT /v1/keys/fruit", "apple"));
        Assert.Equal(200, await stranger.Status("GET /health/live"));
        using var admin = new HttpCaller(_node, "admin");
        Assert.Equal(200, await admin.Status("GET /v1/accounts"));
    }

    private void AssertRedisNeedsLogin(int port)
    {
        using var stranger = new RawRedis(port);
        Assert.Matches($"^-NOAUTH Authentication required\\. .*{Resp}", stranger.Ask("GET", "fruit"));
        Assert.Matches($"^-NOAUTH .*{Resp}", stranger.Ask("HELLO", "3"));
        Assert.Matches($"^-WRONGPASS .*{Resp}", stranger.Ask("AUTH", "a guess"));
        using var reader = _node.Redis("reader", port);
        Assert.Equal("+PONG", reader.Say("PING"));
    }

    private async Task AssertConsoleNeedsLogin()
    {
        using var console = await ConsoleClient.Connect(new IPEndPoint(IPAddress.Loopback, _node.ConsolePort));
        await console.SayBytes([.. ConsoleCodec.Write(new ConsoleMessage.Hello(ConsoleCodec.Version, ""))]);
        var refusal = Assert.IsType<ConsoleMessage.Refused>(await console.Hear());
        Assert.Contains($"set {Console}", refusal.Why, StringComparison.Ordinal);
    }
}

using System.Net;
using Akka.Actor;
using KvStore.Core.Accounts;
using KvStore.Http.Palettes;
using KvStore.Node.Accounts;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Protocol;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests how the console logs clients in, and how it ends their sessions.</summary>
public sealed class ConsoleLoginSpec(AccountsFixture node) : IClassFixture<AccountsFixture>
{
    private IPEndPoint Port => new(IPAddress.Loopback, node.ConsolePort);

    [Fact]
    public async Task A_client_without_a_user_name_is_the_account_default()
    {
        using var console = await ConsoleClient.Welcomed(Port, AccountsFixture.PortPassword);
        Assert.False((await console.Run("log append -m hello")).HasFailed);
        Assert.True((await console.Run("kv commit --accept-risk")).HasFailed);
        using var admin = new HttpCaller(node, "admin");
        Assert.Equal(
            ["default | console | log append | -m hello | done", "default | console | kv commit | --accept-risk | refused"],
            await admin.Audit("account=default"));
    }

    [Theory]
    [InlineData("", "", "The console needs a password")]
    [InlineData("reader", AccountsFixture.PortPassword, "The account or its credentials are wrong")]
    public async Task A_command_that_follows_a_wrong_login_does_not_run(string user, string password, string message)
    {
        using var console = await ConsoleClient.Connect(Port);
        await console.SayBytes(
        [
            .. ConsoleCodec.Write(new ConsoleMessage.Hello(ConsoleCodec.Version, password) { User = user }),
            .. ConsoleCodec.Write(new ConsoleMessage.Run("kv status")),
        ]);
        Assert.StartsWith(message, Assert.IsType<ConsoleMessage.Refused>(await console.Hear()).Why, StringComparison.Ordinal);
        Assert.Null(await console.Hear());
    }

    [Fact]
    public async Task An_idle_session_is_closed_when_its_account_is_dropped()
    {
        await node.Create("idle", Rights.Of(Role.Read));
        using var console = await ConsoleClient.Welcomed(Port, AccountsFixture.PasswordOf("idle"), "idle");
        await node.Change(new AccountChange.Drop(["idle"]));
        Assert.Contains("revoked", Assert.IsType<ConsoleMessage.Refused>(await console.Hear()).Why, StringComparison.Ordinal);
        Assert.Null(await console.Hear());
    }

    [Fact]
    public async Task A_stream_ends_when_its_account_loses_the_role()
    {
        await node.Create("tailing", Rights.All);
        using var console = await ConsoleClient.Welcomed(Port, AccountsFixture.PasswordOf("tailing"), "tailing");
        using var admin = new HttpCaller(node, "admin");
        await console.Say(new ConsoleMessage.Run("log tail"));
        // The stream does not announce its start, so log until it shows an entry.
        for (var first = console.Hear(); !first.IsCompleted; await admin.Json("GET /v1/whoami"))
            node.Node.Disk.ActorSystem.EventStream.Publish(new Akka.Event.Debug("spec", GetType(), "an entry"));
        await node.Change(new AccountChange.Alter("tailing", account => account with { Rights = Rights.Of(Role.Write) }));
        ConsoleMessage? heard;
        do heard = await console.Hear();
        while (heard is ConsoleMessage.Output);
        Assert.Contains("has lost the role admin", Assert.IsType<ConsoleMessage.Refused>(heard).Why, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_palette_of_an_application_needs_an_admin_whatever_its_name_and_is_audited_without_its_values()
    {
        var palette = new ApplicationPalette();
        var command = new Command("uptime", "show", [Tuple.Create("-p", "secret")]);
        var caller = new Caller(new LoginPort("console", ""), Remote: null);
        using var writer = new ConsoleSession(node.Node.Accounts.Audit, caller, new Login("app", Rights.Of(Role.Write)));
        using var owner = new ConsoleSession(node.Node.Accounts.Audit, caller, new Login("app", Rights.All));
        Assert.NotNull(writer.Begin(palette, command));
        Assert.Null(owner.Begin(palette, command));
        owner.End(hasFailed: null);
        using var admin = new HttpCaller(node, "admin");
        Assert.Equal(
            ["app | console | uptime show | -p | denied", "app | console | uptime show | -p | unknown"],
            (await admin.Audit("account=app")).Order(StringComparer.Ordinal));
    }

    private sealed class ApplicationPalette() : CommandPaletteHandler(new CommandPalette("uptime", []))
    {
        public override Props HandlerProps => Props.Empty;
    }
}

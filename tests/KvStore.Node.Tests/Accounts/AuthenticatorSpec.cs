using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Event;
using Akka.TestKit;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests.Accounts;

/// <summary>Tests logins, and how they follow changes of the accounts.</summary>
public sealed class AuthenticatorSpec() : ActorSpec(TestClock.Configuration)
{
    private const string ClusterSecret = "a secret of the cluster";

    private static readonly Caller Open = new(new LoginPort("redis", ""), new IPEndPoint(IPAddress.Loopback, 5000));
    private static readonly Caller Closed = Open with { Port = new LoginPort("redis", "port password") };
    private static readonly Account App = new("app", Rights.Of(Role.Write)) { Passwords = [Hash("old"), Hash("new")] };

    [Fact]
    public async Task Without_accounts_the_ports_password_is_the_default_account_with_all_rights()
    {
        var accounts = Start();
        Assert.Equal(Rights.All, (await accounts.LogIn(Open)).Login!.Rights);
        Assert.Equal(LoginFailure.Required, (await accounts.LogIn(Closed)).Failure);
        Assert.Equal("default", (await LogIn(accounts, Closed, "", "port password")).Login!.Account);
        Assert.Equal(LoginFailure.Wrong, (await LogIn(accounts, Closed, "default", "wrong")).Failure);
        Assert.Equal(LoginFailure.Wrong, (await LogIn(accounts, Closed, "app", "port password")).Failure);
    }

    [Fact]
    public async Task Both_passwords_work_and_removing_one_revokes_only_its_logins()
    {
        var accounts = Start(App);
        var old = await LogIn(accounts, Open, "app", "old");
        var current = await LogIn(accounts, Open, "app", "new");
        accounts.OnCatalogue(new([App with { Passwords = [App.Passwords[1]] }], []));
        Assert.True(old.Login!.Revoked.IsCancellationRequested);
        Assert.Equal(Rights.None, old.Login.Rights);
        Assert.Equal(App.Rights, current.Login!.Rights);
        Assert.Equal(LoginFailure.Wrong, (await LogIn(accounts, Open, "app", "old")).Failure);
    }

    [Fact]
    public async Task A_password_that_was_verified_once_needs_no_further_slow_hash()
    {
        var accounts = Start(App);
        var first = await LogIn(accounts, Open, "app", "new");
        var second = accounts.LogIn(Open, "app", "new"u8.ToArray());
        Assert.True(second.IsCompleted);
        Assert.Same(first.Login, (await second).Login);
    }

    [Fact]
    public async Task Changed_rights_apply_to_open_logins_and_a_disabled_account_stays_revoked()
    {
        var accounts = Start(App);
        var login = (await LogIn(accounts, Open, "app", "new")).Login!;
        var changed = new TaskCompletionSource();
        using var watch = login.WatchRights(changed.SetResult);
        accounts.OnCatalogue(new([App with { Rights = Rights.Of(Role.Read) }], []));
        Assert.Equal(Role.Read, login.Rights.Role);
        await changed.Task;
        accounts.OnCatalogue(new([App with { IsEnabled = false }], []));
        Assert.Equal(LoginFailure.Wrong, (await LogIn(accounts, Open, "app", "new")).Failure);
        accounts.OnCatalogue(new([App], []));
        Assert.Equal(Rights.None, login.Rights);
        Assert.Equal(App.Rights, (await LogIn(accounts, Open, "app", "new")).Login!.Rights);
    }

    [Fact]
    public async Task A_password_for_the_default_account_ends_anonymous_logins()
    {
        var accounts = Start();
        var anonymous = (await accounts.LogIn(Open)).Login!;
        accounts.OnCatalogue(new([Account.Default with { Passwords = [Hash("mine")] }], []));
        Assert.True(anonymous.Revoked.IsCancellationRequested);
        Assert.Equal(LoginFailure.Required, (await accounts.LogIn(Open)).Failure);
        Assert.Equal(LoginFailure.Wrong, (await LogIn(accounts, Open, "", "anything")).Failure);
        Assert.NotNull((await LogIn(accounts, Open, "", "mine")).Login);
    }

    [Theory]
    [InlineData("Auto", true, true)]
    [InlineData("Auto", false, false)]
    [InlineData("Off", true, false)]
    [InlineData("On", false, true)]
    public async Task The_setting_can_override_the_default_account(string mode, bool isEnabled, bool isAdmitted)
    {
        var accounts = New(Enum.Parse<DefaultAccountMode>(mode));
        accounts.OnCatalogue(new([Account.Default with { IsEnabled = isEnabled }], []));
        accounts.OnConfirmed();
        Assert.Equal(isAdmitted, (await accounts.LogIn(Open)).Login is not null);
        Assert.Equal(isAdmitted, (await LogIn(accounts, Closed, "", "port password")).Login is not null);
    }

    [Fact]
    public async Task A_certificate_logs_in_by_its_name_until_it_is_revoked()
    {
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest("O=app, CN=shop", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
        var named = App with { CertificateNames = ["shop"] };
        var caller = Open with { Certificate = certificate };
        var accounts = Start(named);
        Assert.Equal("app", (await accounts.LogIn(caller)).Login!.Account);
        accounts.OnCatalogue(new([named with { IsEnabled = false }], []));
        Assert.Equal(LoginFailure.Wrong, (await accounts.LogIn(caller)).Failure);
        accounts.OnCatalogue(new([named], [new RevokedCertificate(CertificateId.Of(certificate), "", 0)]));
        Assert.Equal(LoginFailure.Wrong, (await accounts.LogIn(caller)).Failure);
        Assert.Equal(LoginFailure.Wrong, (await LogIn(accounts, caller, "app", "new")).Failure);
    }

    [Fact]
    public async Task A_signature_is_checked_with_the_decrypted_secret()
    {
        var key = AccessKey.Of("KEY", "secret", ClusterSecret, new byte[AccessKey.NonceBytes], createdAt: 0);
        var accounts = Start(App with { AccessKeys = [key] });
        var login = (await accounts.LogIn(Open, "KEY", secret => secret == "secret")).Login!;
        Assert.Equal(LoginFailure.Wrong, (await Finish(accounts.LogIn(Open, "KEY", _ => false))).Failure);
        Assert.Equal(LoginFailure.Wrong, (await Finish(accounts.LogIn(Open, "OTHER", _ => true))).Failure);
        accounts.OnCatalogue(new([App], []));
        Assert.True(login.Revoked.IsCancellationRequested);
    }

    [Fact]
    public async Task A_node_that_starts_with_accounts_admits_no_client_until_it_has_confirmed_them()
    {
        var accounts = New(DefaultAccountMode.Auto);
        accounts.OnCatalogue(new([App], []));
        Assert.Equal(LoginFailure.Unconfirmed, (await Finish(accounts.LogIn(Open))).Failure);
        var waiting = accounts.LogIn(Open, "app", "new"u8.ToArray());
        accounts.OnCatalogue(AccountCatalogue.Empty);
        accounts.OnConfirmed();
        Assert.Equal(LoginFailure.Wrong, (await Finish(waiting)).Failure);
    }

    [Fact]
    public async Task A_failure_is_delayed_and_audited_without_what_the_client_typed()
    {
        var accounts = Start(App);
        var failing = accounts.LogIn(Open, "my-password", "app"u8.ToArray());
        Assert.False(failing.IsCompleted);
        await Finish(failing);
        var entry = Assert.Single(await accounts.Audit.Read(10, _ => true));
        Assert.Equal(
            ("(unknown)", "127.0.0.1:5000", "redis", "failed"), (entry.Account, entry.Address, entry.Port, entry.Outcome));
        Assert.DoesNotContain("my-password", entry.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_many_wrong_passwords_even_the_right_one_is_not_checked_at_once()
    {
        var accounts = Start();
        var guesses = Enumerable.Range(0, 30).Select(n => accounts.LogIn(Closed, "", BitConverter.GetBytes(n)).AsTask()).ToList();
        Assert.Equal(LoginFailure.Throttled, (await LogIn(accounts, Closed, "", "port password")).Failure);
        foreach (var guess in guesses) Assert.Null((await Finish(new(guess))).Login);
    }

    private static PasswordHash Hash(string password) => PasswordHash.Of(
        Encoding.UTF8.GetBytes(password), RandomNumberGenerator.GetBytes(PasswordHash.SaltBytes), createdAt: 0, iterations: 1);

    private Authenticator New(DefaultAccountMode mode) =>
        new(mode, ClusterSecret, Sys.Scheduler, new AuditLog(new MemoryFileSystem(), "/audit", Sys.Scheduler, NoLogger.Instance));

    private Authenticator Start(params Account[] accounts)
    {
        var authenticator = New(DefaultAccountMode.Auto);
        authenticator.OnCatalogue(new AccountCatalogue(accounts, []));
        authenticator.OnConfirmed();
        return authenticator;
    }

    private Task<LoginResult> LogIn(Authenticator accounts, Caller caller, string user, string password) =>
        Finish(accounts.LogIn(caller, user, Encoding.UTF8.GetBytes(password)));

    /// <summary>Advances the clock until a login has passed its delays.</summary>
    private async Task<LoginResult> Finish(ValueTask<LoginResult> login)
    {
        while (!login.IsCompleted)
        {
            ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }
        return await login;
    }
}

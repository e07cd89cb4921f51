using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using KvStore.Core.Accounts;

namespace KvStore.Node.Accounts;

/// <summary>
/// Checks the credentials of clients for all ports of a node, and keeps their logins current as the accounts change. Thread-safe.
/// <para>Invariants:
/// 1. When <see cref="OnCatalogue"/> returns, every login has its new rights.
/// 2. A node that starts with accounts admits no client until <see cref="OnConfirmed"/>, since they may have changed meanwhile.
/// 3. The audit log names only accounts that exist, because a mistyped user name may be a password.</para>
/// </summary>
/// <param name="mode">How this node treats the account <c>default</c>.</param>
/// <param name="clusterSecret">The secret under which access keys are encrypted; empty if none is set.</param>
/// <param name="time">The clock and timers.</param>
/// <param name="audit">The audit log.</param>
internal sealed class Authenticator(DefaultAccountMode mode, string clusterSecret, IScheduler time, AuditLog audit)
{
    /// <summary>The least time that a wrong password takes. It exceeds a slow hash, so it hides which accounts exist.</summary>
    public static readonly TimeSpan FailureDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a login waits for a restarted node to confirm its accounts.</summary>
    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(3);

    private static readonly Credential Anonymous = new Credential.Anonymous(), PortPassword = new Credential.PortPassword();

    private readonly ConcurrentDictionary<Credential, Login> _logins = new();
    private readonly ConcurrentDictionary<AccessKey, string?> _secrets = new();
    private readonly TaskCompletionSource _confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PasswordVerifier _passwords = new();
    private readonly LoginThrottle _throttle = new();
    private readonly Lock _gate = new();
    private volatile AccountCatalogue? _catalogue;

    /// <summary>Raised after the catalogue has changed, on the thread that changed it.</summary>
    public event Action? Changed;

    public AccountCatalogue Catalogue => _catalogue ?? AccountCatalogue.Empty;

    public PasswordHasher Hasher { get; } = new();

    public AuditLog Audit => audit;

    public bool IsConfirmed => _confirmed.Task.IsCompleted;

    /// <summary>Whether <c>default</c> needs no login at a port without a password.</summary>
    public bool AdmitsAnonymous => Anonymous.RightsIn(Catalogue, mode) is not null;

    public bool IsRevoked(X509Certificate2 certificate) =>
        Catalogue is { Revoked.IsEmpty: false } catalogue && catalogue.IsRevoked(CertificateId.Of(certificate));

    /// <summary>Takes the catalogue of a new ring. A first one that is empty needs no confirmation.</summary>
    public void OnCatalogue(AccountCatalogue catalogue)
    {
        lock (_gate)
        {
            if (_catalogue is null && catalogue.IsEmpty) OnConfirmed();
            if (_catalogue?.IsSameAs(catalogue) == true) return;
            _catalogue = catalogue;
            foreach (var (credential, login) in _logins)
            {
                var rights = credential.RightsIn(catalogue, mode);
                if (rights is null) _logins.TryRemove(credential, out _);
                login.Update(rights);
            }
        }
        _passwords.Retain(catalogue);
        _secrets.Clear();
        Changed?.Invoke();
    }

    public void OnConfirmed() => _confirmed.TrySetResult();

    /// <summary>
    /// Logs in a client that has given no password: by its certificate's name, or else as <c>default</c> if the port allows that.
    /// Completes synchronously once the node has confirmed its accounts.
    /// </summary>
    public async ValueTask<LoginResult> LogIn(Caller caller)
    {
        if (await Admit(caller, isDefault: caller.Certificate is null) is { } refused) return refused;
        if (caller.Certificate is { } certificate && CertificateId.NameOf(certificate) is var name
            && Catalogue.FindByCertificateName(name) is { } account)
            return LoginOf(new Credential.Certificate(account.Name, name)) is { } login
                ? new LoginResult(login)
                : Fail(caller, account.Name, LoginFailure.Wrong, "the account is disabled");
        return MayBeAnonymous(caller) && LoginOf(Anonymous) is { } anonymous
            ? new LoginResult(anonymous)
            : LoginResult.Failed(LoginFailure.Required);
    }

    /// <summary>
    /// Logs in with a password. An empty user is <c>default</c>, which accepts any password where it needs none. A right password
    /// that this node has seen before completes synchronously. The password's memory must stay valid until completion.
    /// </summary>
    public async ValueTask<LoginResult> LogIn(Caller caller, string user, ReadOnlyMemory<byte> password)
    {
        if (user.Length == 0) user = Account.DefaultName;
        if (await Admit(caller, isDefault: user == Account.DefaultName) is { } refused) return refused;
        var name = Catalogue.Find(user)?.Name ?? AuditEntry.UnknownAccount;
        var host = caller.Host;
        TimeSpan? turn;
        lock (_gate) turn = _throttle.TakeTurn(host, name, time.MonotonicClock);
        await Delay(turn ?? FailureDelay);
        if (turn is null) return Fail(caller, name, LoginFailure.Throttled, "too many wrong passwords");

        var began = time.MonotonicClock;
        var account = Credential.Find(Catalogue, user, mode);
        var credential = account is { IsDefault: true } ? DefaultCredential(caller, password.Span)
            : account is { AcceptsAnyPassword: true } ? new Credential.NameOnly(user)
            : null;
        if (credential is null && account is { IsEnabled: true } && password.Length <= PasswordHash.MaxPasswordBytes)
        {
            if (!_passwords.TryMatch(account, password.Span, out var hash))
            {
                if (_passwords.Match(account, password, host) is not { } check)
                    return Fail(caller, name, LoginFailure.Throttled, "too many logins are waiting");
                hash = await check;
            }
            if (hash is not null) credential = new Credential.Password(user, hash);
        }
        if (credential is not null && LoginOf(credential) is { } login) return new LoginResult(login);

        var guess = BitConverter.ToInt32(SHA256.HashData(password.Span));
        lock (_gate) _throttle.OnFailure(host, name, guess, time.MonotonicClock);
        var failed = Fail(
            caller, name, LoginFailure.Wrong,
            name == AuditEntry.UnknownAccount ? "no such account"
            : account is { IsEnabled: true } ? "wrong password"
            : "the account is disabled");
        await Delay(began + FailureDelay - time.MonotonicClock);
        return failed;
    }

    /// <summary>Logs in with a signed request. A secret has too many bits to be guessed, so failures are only delayed.</summary>
    /// <param name="caller">The client.</param>
    /// <param name="accessKeyId">The id of the key that the request names.</param>
    /// <param name="isSignedWith">Returns whether the request's signature was made with a secret.</param>
    public async ValueTask<LoginResult> LogIn(Caller caller, string accessKeyId, Func<string, bool> isSignedWith)
    {
        if (await Admit(caller, isDefault: false) is { } refused) return refused;
        var account = Catalogue.FindByAccessKey(accessKeyId);
        var key = account?.AccessKeys.First(key => key.Id == accessKeyId);
        var secret = key is null ? null : _secrets.GetOrAdd(key, static (key, secret) => key.Decrypt(secret), clusterSecret);
        var isSigned = secret is not null && isSignedWith(secret);
        if (isSigned && LoginOf(new Credential.Signature(account!.Name, key!)) is { } login) return new LoginResult(login);
        var failed = Fail(
            caller, account?.Name ?? AuditEntry.UnknownAccount, LoginFailure.Wrong,
            key is null ? "no such access key"
            : secret is null ? "this node's kv-store.cluster.secret does not decrypt the access key"
            : isSigned ? "the account is disabled"
            : "wrong signature");
        await Delay(FailureDelay);
        return failed;
    }

    private Credential? DefaultCredential(Caller caller, ReadOnlySpan<byte> password) =>
        caller.Port.Matches(password) ? PortPassword : MayBeAnonymous(caller) ? Anonymous : null;

    /// <summary>A certificate that has lost its account does not fall back to <c>default</c>, except for recovery.</summary>
    private bool MayBeAnonymous(Caller caller)
    {
        if (!caller.Port.AdmitsAnonymous || !AdmitsAnonymous) return false;
        if (caller.Certificate is null || mode == DefaultAccountMode.On) return true;
        var catalogue = Catalogue;
        var name = CertificateId.NameOf(caller.Certificate);
        return catalogue.FindByCertificateName(name)?.IsEnabled ?? !catalogue.Limits.CertificateNames.Contains(name);
    }

    /// <summary>Returns the failure that precedes any check of credentials, or null.</summary>
    private async ValueTask<LoginResult?> Admit(Caller caller, bool isDefault)
    {
        // The operator's way in must also work without a majority.
        var isExempt = mode == DefaultAccountMode.On && isDefault;
        if (!IsConfirmed && !isExempt) await Task.WhenAny(_confirmed.Task, Delay(ConfirmationTimeout));
        if (!IsConfirmed && !isExempt) return LoginResult.Failed(LoginFailure.Unconfirmed);
        return caller.Certificate is { } certificate && IsRevoked(certificate)
            ? Fail(caller, AuditEntry.UnknownAccount, LoginFailure.Wrong, $"the certificate {certificate.Subject} is revoked")
            : null;
    }

    /// <summary>Returns the login of a proven credential, or null if the current catalogue does not accept it.</summary>
    private Login? LoginOf(Credential credential)
    {
        if (_logins.TryGetValue(credential, out var known)) return known;
        lock (_gate)
            return credential.RightsIn(Catalogue, mode) is { } rights
                ? _logins.GetOrAdd(credential, new Login(credential.AccountName, rights))
                : null;
    }

    private LoginResult Fail(Caller caller, string account, LoginFailure failure, string reason)
    {
        audit.RecordFailedLogin(caller, account, reason);
        return LoginResult.Failed(failure);
    }

    private Task Delay(TimeSpan delay)
    {
        if (delay <= TimeSpan.Zero) return Task.CompletedTask;
        var due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        time.Advanced.ScheduleOnce(delay, due.SetResult);
        return due.Task;
    }
}

using System.Collections.Immutable;
using System.Text;

namespace KvStore.Core.Accounts;

/// <summary>
/// The cluster's accounts and revoked certificates. It is part of the ring, so the ring log decides each change. Immutable.
/// <para>Invariants, which <see cref="Apply"/> keeps: (1) accounts are sorted by name; (2) a certificate name or an access key
/// belongs to one account; (3) at least one admin can log in; (4) no removal gives any client more rights.</para>
/// </summary>
internal sealed class AccountCatalogue
{
    public const int MaxAccounts = 1024, MaxRevoked = 1024;

    /// <summary>The limit for all names and patterns together, in bytes. Every ring that nodes exchange includes them.</summary>
    public const int MaxTextBytes = 256 << 10;

    /// <summary>The limit for an issuer, a serial number or a subject, in bytes.</summary>
    public const int MaxCertificateTextBytes = 1024;

    public static readonly AccountCatalogue Empty = new([], []);

    private readonly Dictionary<string, Account> _byName = [], _byCertificateName = [], _byAccessKey = [];
    private readonly ILookup<string, CertificateId> _revokedBySerial;

    public AccountCatalogue(IEnumerable<Account> accounts, IEnumerable<RevokedCertificate> revoked)
    {
        Accounts = [.. accounts.OrderBy(account => account.Name, StringComparer.Ordinal)];
        Revoked = [.. revoked.DistinctBy(certificate => certificate.Id)];
        _revokedBySerial = Revoked.ToLookup(certificate => certificate.Id.Serial, certificate => certificate.Id);
        foreach (var account in Accounts)
        {
            _byName[account.Name] = account;
            foreach (var name in account.CertificateNames) _byCertificateName[name] = account;
            foreach (var key in account.AccessKeys) _byAccessKey[key.Id] = account;
        }
    }

    /// <summary>The stored accounts. <c>default</c> is among them only if it has been altered.</summary>
    public ImmutableArray<Account> Accounts { get; }

    public ImmutableArray<RevokedCertificate> Revoked { get; }

    public AnonymousLimits Limits { get; private init; } = AnonymousLimits.None;

    /// <summary>All accounts, including <c>default</c>, by name.</summary>
    public IEnumerable<Account> All =>
        Accounts.Append(Default).DistinctBy(account => account.Name).OrderBy(account => account.Name, StringComparer.Ordinal);

    public Account Default => _byName.GetValueOrDefault(Account.DefaultName, Account.Default);

    public bool IsEmpty => Accounts.IsEmpty && Revoked.IsEmpty && Limits == AnonymousLimits.None;

    public bool HasAccessKeys => _byAccessKey.Count > 0;

    public bool DefaultNeedsLogin => !Default.Passwords.IsEmpty || Limits.NeedsLogin;

    /// <summary>Whether the DynamoDB port refuses anonymous clients.</summary>
    public bool NeedsAccessKey => HasAccessKeys || Limits.NeedsAccessKey;

    /// <summary>Whether an open HTTP port checks the credentials of a request that has some.</summary>
    public bool ChecksCredentials => !Accounts.IsEmpty || Limits.ChecksCredentials;

    public AccountCatalogue With(AnonymousLimits limits) => limits == Limits ? this : new(Accounts, Revoked) { Limits = limits };

    public Account? Find(string name) => name == Account.DefaultName ? Default : _byName.GetValueOrDefault(name);

    public Account? FindByCertificateName(string name) => _byCertificateName.GetValueOrDefault(name);

    public Account? FindByAccessKey(string id) => _byAccessKey.GetValueOrDefault(id);

    public bool IsRevoked(CertificateId certificate) => _revokedBySerial[certificate.Serial].Any(certificate.Matches);

    /// <summary>Whether someone can log in as this account and manage accounts.</summary>
    public bool IsUsableAdmin(Account account) =>
        account is { IsEnabled: true, Rights.ManagesAccounts: true }
        && ((account.IsDefault && !Limits.NeedsLogin) || !account.Passwords.IsEmpty || !account.CertificateNames.IsEmpty
            || account.AcceptsAnyPassword);

    public bool IsSameAs(AccountCatalogue other) =>
        ReferenceEquals(this, other)
        || (Accounts.SequenceEqual(other.Accounts) && Revoked.SequenceEqual(other.Revoked) && Limits == other.Limits);

    /// <summary>Applies a change. Returns null on success, or the reason for a refusal.</summary>
    public AccountRefusal? Apply(AccountChange change, out AccountCatalogue next)
    {
        next = this;
        if (RefusalOf(change) is { } refusal) return refusal;
        var changed = change switch
        {
            AccountChange.Create create => With([create.Account], []),
            AccountChange.Alter alter => With([alter.Edit(Find(alter.Name) ?? alter.IfMissing!) with { Name = alter.Name }], []),
            AccountChange.Drop drop => new(Accounts.Where(account => !drop.Names.Contains(account.Name)), Revoked),
            AccountChange.Revoke revoke => With([], [revoke.Certificate]),
            AccountChange.Unrevoke undo => new(Accounts, Revoked.Where(revoked => !revoked.Id.Matches(undo.Certificate))),
            AccountChange.Restore restore => With(restore.Backup.Accounts, restore.Backup.Revoked),
            _ => throw new ArgumentOutOfRangeException(nameof(change)),
        };
        changed = changed.With(AnonymousLimits.After(change, this, changed));
        if (changed.Problem() is { } problem) return problem;
        next = changed;
        return null;
    }

    private static AccountRefusal Conflict(string reason) => new(AccountProblem.Conflict, reason);

    private static AccountRefusal NotFound(string name) => new(
        AccountProblem.NotFound,
        $"There is no account {(Account.IsName(name) ? $"'{name}'" : "with this name")}. See kv account list.");

    private static IEnumerable<string> TextsOf(Account account) =>
    [
        account.Name, .. account.Rights.Buckets.Patterns, .. account.Rights.Keys.Patterns, .. account.Rights.Channels.Patterns,
        .. account.CertificateNames, .. StoredRules.Of(account.Rights),
    ];

    private static IEnumerable<string> TextsOf(RevokedCertificate revoked) =>
        [revoked.Id.Issuer, revoked.Id.Serial, revoked.Subject];

    private static string? FirstRepeated(IEnumerable<string> texts) =>
        texts.CountBy(text => text).FirstOrDefault(count => count.Value > 1).Key;

    private AccountCatalogue With(ImmutableArray<Account> accounts, ImmutableArray<RevokedCertificate> revoked) => new(
        accounts.Concat(Accounts).DistinctBy(account => account.Name).Where(account => account != Account.Default),
        Revoked.Concat(revoked));

    private AccountRefusal? RefusalOf(AccountChange change) => change switch
    {
        AccountChange.Create create when Find(create.Account.Name) is not null =>
            Conflict($"Account '{create.Account.Name}' exists already. Alter it, or choose another name."),
        AccountChange.Alter alter => (Find(alter.Name) ?? alter.IfMissing) is not { } account ? NotFound(alter.Name)
            : alter.Precondition?.Invoke(account) is { } reason ? Conflict(reason)
            : null,
        AccountChange.Drop drop when drop.Names.Contains(Account.DefaultName) =>
            Conflict("Account 'default' cannot be dropped. Disable it instead."),
        AccountChange.Drop drop when drop.Names.FirstOrDefault(name => Find(name) is null) is { } missing => NotFound(missing),
        AccountChange.Unrevoke undo when !IsRevoked(undo.Certificate) =>
            new(AccountProblem.NotFound, "This certificate is not revoked."),
        _ => null,
    };

    private AccountRefusal? Problem()
    {
        if (Accounts.Select(account => account.Problem()).FirstOrDefault(problem => problem is not null) is { } invalid)
            return new AccountRefusal(AccountProblem.Invalid, invalid);
        if (Revoked.SelectMany(TextsOf).Any(text => Encoding.UTF8.GetByteCount(text) > MaxCertificateTextBytes))
            return new AccountRefusal(
                AccountProblem.Invalid, $"An issuer, a serial number or a subject has at most {MaxCertificateTextBytes} bytes.");
        if (Accounts.Length > MaxAccounts) return Conflict($"A cluster has at most {MaxAccounts} accounts. Drop one first.");
        if (Revoked.Length > MaxRevoked)
            return Conflict($"At most {MaxRevoked} certificates can be revoked. Remove the expired ones from the list first.");
        if (Limits.CertificateNames.Length > AnonymousLimits.MaxCertificateNames)
            return Conflict(
                $"At most {AnonymousLimits.MaxCertificateNames} removed certificate names can be kept from becoming 'default'. "
                + "First give that account a password.");
        var texts = Accounts.SelectMany(TextsOf).Concat(Revoked.SelectMany(TextsOf)).Concat(Limits.CertificateNames);
        if (texts.Sum(Encoding.UTF8.GetByteCount) > MaxTextBytes)
            return Conflict($"All names and patterns together have at most {MaxTextBytes >> 10} KiB. Use fewer patterns.");
        if (FirstRepeated(Accounts.SelectMany(account => account.CertificateNames)) is { } name)
            return Conflict($"The certificate name '{name}' belongs to an account already. Remove it there first.");
        if (FirstRepeated(Accounts.SelectMany(account => account.AccessKeys).Select(key => key.Id)) is { } id)
            return Conflict($"The access key {id} belongs to an account already. Remove it there first.");
        return All.Any(IsUsableAdmin)
            ? null
            : Conflict("No admin could log in after this change. First create another admin with a password or a certificate.");
    }
}

/// <summary>Why an <see cref="AccountChange"/> was refused.</summary>
/// <param name="Problem">The kind of refusal.</param>
/// <param name="Reason">One or more sentences for the operator.</param>
internal sealed record AccountRefusal(AccountProblem Problem, string Reason)
{
    public string Message => $"{Reason} Nothing was changed.";
}

/// <summary>The kinds of <see cref="AccountRefusal"/>.</summary>
internal enum AccountProblem : byte
{
    /// <summary>The account itself breaks a rule.</summary>
    Invalid = 1,
    NotFound,

    /// <summary>The change conflicts with the state of the catalogue or of the cluster.</summary>
    Conflict,
}

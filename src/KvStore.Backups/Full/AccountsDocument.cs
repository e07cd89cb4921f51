using System.Text.Json.Serialization;
using KvStore.Core.Accounts;

namespace KvStore.Backups.Full;

/// <summary>
/// The accounts as stored in a manifest, with their password hashes and encrypted access keys. The member names are part of the
/// format.
/// </summary>
internal sealed record AccountsDocument(AccountsDocument.Entry[] Accounts, AccountsDocument.Certificate[] RevokedCertificates)
{
    /// <summary>Omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Limits? Anonymous { get; init; }

    public static AccountsDocument Of(AccountCatalogue catalogue) => new(
        [.. catalogue.Accounts.Select(Entry.From)],
        [.. catalogue.Revoked.Select(one => new Certificate(one.Id.Issuer, one.Id.Serial, one.Subject, one.RevokedAt))])
    {
        Anonymous = catalogue.Limits == AnonymousLimits.None ? null : Limits.From(catalogue.Limits),
    };

    public AccountCatalogue ToCatalogue() => new AccountCatalogue(
        Accounts.OfType<Entry>().Select(entry => entry.ToAccount()),
        RevokedCertificates.OfType<Certificate>()
            .Select(one => new RevokedCertificate(new CertificateId(one.Issuer, one.Serial), one.Subject, one.RevokedAt)))
        .With(Anonymous?.ToLimits() ?? AnonymousLimits.None);

    internal sealed record Limits(bool NeedsLogin, bool NeedsAccessKey, bool ChecksCredentials, string[] CertificateNames)
    {
        public static Limits From(AnonymousLimits limits) =>
            new(limits.NeedsLogin, limits.NeedsAccessKey, limits.ChecksCredentials, [.. limits.CertificateNames]);

        public AnonymousLimits ToLimits() =>
            new(NeedsLogin, NeedsAccessKey, ChecksCredentials, [.. CertificateNames.OfType<string>()]);
    }

    internal sealed record Certificate(string Issuer, string Serial, string Subject, long RevokedAt);

    internal sealed record Password(int Iterations, byte[] Salt, byte[] Hash, long CreatedAt)
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool OfDigest { get; init; }

        public static Password From(PasswordHash hash) =>
            new(hash.Iterations, hash.Salt.ToArray(), hash.Hash.ToArray(), hash.CreatedAt) { OfDigest = hash.IsOfDigest };

        public PasswordHash ToHash() => new(Iterations, Salt, Hash, CreatedAt) { IsOfDigest = OfDigest };
    }

    internal sealed record Key(string Id, byte[] EncryptedSecret, long CreatedAt);

    internal sealed record Extension(bool Enabled, bool AnyPassword, string[] Rules);

    internal sealed record Entry(
        string Name, bool Enabled, Role Role, string[] Buckets, string[] Keys, string[] Channels, Password[] Passwords,
        string[] CertificateNames, Key[] AccessKeys)
    {
        /// <summary>A release that ignores this member would grant too much, so it sees a disabled account.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public Extension? Acl { get; init; }

        public static Entry From(Account account) => new(
            account.Name, account.IsEnabled && !account.IsExtended, account.Rights.Role, [.. account.Rights.Buckets.Patterns],
            [.. account.Rights.Keys.Patterns], [.. account.Rights.Channels.Patterns],
            [.. account.Passwords.Select(Password.From)],
            [.. account.CertificateNames],
            [.. account.AccessKeys.Select(key => new Key(key.Id, key.EncryptedSecret.ToArray(), key.CreatedAt))])
        {
            Acl = account.IsExtended
                ? new Extension(account.IsEnabled, account.AcceptsAnyPassword, [.. StoredRules.Of(account.Rights)])
                : null,
        };

        public Account ToAccount() => new(
            Name,
            StoredRules.Read(new Rights(Role, new(Buckets), new(Keys), new(Channels)), Acl?.Rules)
                ?? throw new FormatException($"The rules of account '{Name}' are invalid."))
        {
            IsEnabled = Acl?.Enabled ?? Enabled,
            AcceptsAnyPassword = Acl is { AnyPassword: true },
            Passwords = [.. Passwords.OfType<Password>().Select(password => password.ToHash())],
            CertificateNames = [.. CertificateNames.OfType<string>()],
            AccessKeys = [.. AccessKeys.OfType<Key>().Select(key => new AccessKey(key.Id, key.EncryptedSecret, key.CreatedAt))],
        };
    }
}

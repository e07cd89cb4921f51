using KvStore.Core.Accounts;

namespace KvStore.Wire.Formats;

/// <summary>
/// Encodes the accounts and the revoked certificates as two lists. Each item has a length, so a later release can append fields.
/// </summary>
internal static class AccountFields
{
    public static void Accounts(this WireWriter writer, AccountCatalogue catalogue)
    {
        writer.List(catalogue.Accounts, static (target, account) => target.Enclosed(account, Write));
        writer.List(catalogue.Revoked, static (target, revoked) => target.Enclosed(revoked, Write));
    }

    public static AccountCatalogue Accounts(this ref WireReader reader)
    {
        var accounts = reader.List(AccountCatalogue.MaxAccounts, 1, static (ref WireReader from) => from.Enclosed(ReadAccount));
        var revoked = reader.List(AccountCatalogue.MaxRevoked, 1, static (ref WireReader from) => from.Enclosed(ReadRevoked));
        return accounts.IsEmpty && revoked.IsEmpty ? AccountCatalogue.Empty : new AccountCatalogue(accounts, revoked);
    }

    public static void Limits(this WireWriter writer, AnonymousLimits limits)
    {
        writer.Flag(limits.NeedsLogin);
        writer.Flag(limits.NeedsAccessKey);
        writer.Flag(limits.ChecksCredentials);
        writer.List(limits.CertificateNames, static (target, name) => target.Text(name));
    }

    public static AnonymousLimits Limits(this ref WireReader reader) => new(
        reader.Flag(), reader.Flag(), reader.Flag(),
        reader.List(AnonymousLimits.MaxCertificateNames, 1, static (ref WireReader from) => from.Text()));

    private static void Write(WireWriter writer, Account account)
    {
        writer.Text(account.Name);
        // A release that skips the later fields would grant too much, so it sees a disabled account.
        writer.Flag(account.IsEnabled && !account.IsExtended);
        writer.Byte((byte)account.Rights.Role);
        foreach (var set in (PatternSet[])[account.Rights.Buckets, account.Rights.Keys, account.Rights.Channels])
            writer.List(set.Patterns, static (target, pattern) => target.Text(pattern));
        writer.List(account.Passwords, static (target, password) =>
        {
            target.Count(password.Iterations);
            target.Bytes(password.Salt.Span);
            target.Bytes(password.Hash.Span);
            target.Number((ulong)password.CreatedAt);
        });
        writer.List(account.CertificateNames, static (target, name) => target.Text(name));
        writer.List(account.AccessKeys, static (target, key) =>
        {
            target.Text(key.Id);
            target.Bytes(key.EncryptedSecret.Span);
            target.Number((ulong)key.CreatedAt);
        });
        if (!account.IsExtended) return;
        writer.Flag(account.IsEnabled);
        writer.Flag(account.AcceptsAnyPassword);
        foreach (var password in account.Passwords) writer.Flag(password.IsOfDigest);
        writer.List(StoredRules.Of(account.Rights), static (target, rule) => target.Text(rule));
    }

    private static void Write(WireWriter writer, RevokedCertificate revoked)
    {
        writer.Text(revoked.Id.Issuer);
        writer.Text(revoked.Id.Serial);
        writer.Text(revoked.Subject);
        writer.Number((ulong)revoked.RevokedAt);
    }

    private static Account ReadAccount(ref WireReader reader)
    {
        var name = reader.Text();
        var isEnabled = reader.Flag();
        var rights = new Rights(reader.Choice<Role>(), reader.Patterns(), reader.Patterns(), reader.Patterns());
        var account = new Account(name, rights)
        {
            IsEnabled = isEnabled,
            Passwords = reader.List(Account.MaxPasswords, 1, ReadPassword),
            CertificateNames = reader.List(Account.MaxCertificateNames, 1, static (ref WireReader from) => from.Text()),
            AccessKeys = reader.List(Account.MaxAccessKeys, 1, static (ref WireReader from) => new AccessKey(
                from.Text(AccessKey.MaxIdLength), from.Bytes(AccessKey.MaxEncryptedBytes).ToArray(), from.Seconds())),
        };
        return reader.HasMore ? ReadLaterFields(ref reader, account) : account;
    }

    private static Account ReadLaterFields(ref WireReader reader, Account account)
    {
        var isEnabled = reader.Flag();
        var acceptsAny = reader.Flag();
        var passwords = new List<PasswordHash>();
        foreach (var password in account.Passwords) passwords.Add(password with { IsOfDigest = reader.Flag() });
        var rules = reader.List(StoredRules.MaxRules, 1, static (ref WireReader from) => from.Text());
        return account with
        {
            IsEnabled = isEnabled,
            AcceptsAnyPassword = acceptsAny,
            Passwords = [.. passwords],
            Rights = StoredRules.Read(account.Rights, rules.AsSpan()) ?? throw new WireFormatException("invalid rules"),
        };
    }

    private static PasswordHash ReadPassword(ref WireReader reader) => new PasswordHash(
        reader.Count(PasswordHash.MaxIterations), reader.Bytes(PasswordHash.SaltBytes).ToArray(),
        reader.Bytes(PasswordHash.HashBytes).ToArray(), reader.Seconds())
        is { Iterations: > 0, Salt.Length: PasswordHash.SaltBytes, Hash.Length: PasswordHash.HashBytes } password
        ? password
        : throw new WireFormatException("invalid password hash");

    private static RevokedCertificate ReadRevoked(ref WireReader reader) =>
        new(new CertificateId(reader.Text(), reader.Text()), reader.Text(), reader.Seconds());

    private static PatternSet Patterns(this ref WireReader reader) =>
        new(reader.List(Account.MaxPatterns, 1, static (ref WireReader from) => from.Text()));

    private static long Seconds(this ref WireReader reader) =>
        (long)reader.Number((ulong)DateTimeOffset.MaxValue.ToUnixTimeSeconds());
}

using System.Collections.Immutable;

namespace KvStore.Core.Accounts;

/// <summary>
/// The clients that may not be <c>default</c> without a login, although it has no password. A credential keeps some clients from
/// being anonymous, and these limits go on doing so after its removal. Only an admin's explicit request lifts them. Immutable.
/// </summary>
/// <param name="NeedsLogin">No client is anonymous: <c>default</c> has lost its passwords.</param>
/// <param name="NeedsAccessKey">No DynamoDB client is anonymous: the last access key was removed.</param>
/// <param name="ChecksCredentials">The HTTP port does not ignore credentials: the last account was dropped.</param>
/// <param name="CertificateNames">The names that were removed from accounts. Their holders are not anonymous.</param>
internal sealed record AnonymousLimits(
    bool NeedsLogin, bool NeedsAccessKey, bool ChecksCredentials, ImmutableArray<string> CertificateNames)
{
    public const int MaxCertificateNames = 1024;

    public static readonly AnonymousLimits None = new(false, false, false, []), Locked = None with { NeedsLogin = true };

    /// <summary>Returns the limits after a change that has turned one set of accounts into another.</summary>
    public static AnonymousLimits After(AccountChange change, AccountCatalogue before, AccountCatalogue after)
    {
        var asked = change is AccountChange.Alter { Name: Account.DefaultName } alter ? alter.AllowsAnonymous : null;
        // A password excludes every anonymous client, and its removal locks the account.
        if (asked == true || !after.Default.Passwords.IsEmpty) return None;
        var own = before.Limits;
        var saved = (change as AccountChange.Restore)?.Backup.Limits ?? None;
        var restoreEnables = change is AccountChange.Restore && !before.Default.IsEnabled && after.Default.IsEnabled;
        if (asked == false || before.DefaultNeedsLogin || saved.NeedsLogin || restoreEnables) return Locked;
        var names = own.CertificateNames.Union(saved.CertificateNames)
            .Union(before.Accounts.SelectMany(account => account.CertificateNames));
        return new AnonymousLimits(
            NeedsLogin: false,
            NeedsAccessKey: (before.NeedsAccessKey || saved.NeedsAccessKey) && !after.HasAccessKeys,
            ChecksCredentials: (before.ChecksCredentials || saved.ChecksCredentials) && after.Accounts.IsEmpty,
            [.. names.Where(name => after.FindByCertificateName(name) is null)]);
    }

    public bool Equals(AnonymousLimits? other) =>
        other is not null && CertificateNames.SequenceEqual(other.CertificateNames)
        && (NeedsLogin, NeedsAccessKey, ChecksCredentials) == (other.NeedsLogin, other.NeedsAccessKey, other.ChecksCredentials);

    public override int GetHashCode() => CertificateNames.Length;
}

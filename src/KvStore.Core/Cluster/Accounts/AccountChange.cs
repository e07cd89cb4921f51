using System.Collections.Immutable;

namespace KvStore.Core.Accounts;

/// <summary>A change of the <see cref="AccountCatalogue"/>. It never leaves the node: the ring log carries the result.</summary>
internal abstract record AccountChange
{
    public sealed record Create(Account Account) : AccountChange;

    /// <param name="Name">The account.</param>
    /// <param name="Edit">Returns the altered account. It must be pure and quick: it runs again if another change wins.</param>
    public sealed record Alter(string Name, Func<Account, Account> Edit) : AccountChange
    {
        /// <summary>The account to edit if none has this name; null to refuse the change in that case.</summary>
        public Account? IfMissing { get; init; }

        /// <summary>Returns a sentence that says why the account cannot be edited, or null if it can.</summary>
        public Func<Account, string?>? Precondition { get; init; }

        /// <summary>For <c>default</c>: true lifts the <see cref="AnonymousLimits"/>, and false requires a login.</summary>
        public bool? AllowsAnonymous { get; init; }
    }

    /// <summary>Drops all of the accounts or none.</summary>
    public sealed record Drop(ImmutableArray<string> Names) : AccountChange;

    public sealed record Revoke(RevokedCertificate Certificate) : AccountChange;

    public sealed record Unrevoke(CertificateId Certificate) : AccountChange;

    /// <summary>Adds the accounts and revocations of a backup. Its accounts replace those with the same names.</summary>
    public sealed record Restore(AccountCatalogue Backup) : AccountChange;
}

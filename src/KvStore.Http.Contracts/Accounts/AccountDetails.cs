namespace KvStore.Http.Contracts.Accounts;

/// <summary>An account as the API shows it. It has no hash and no secret.</summary>
/// <param name="Anonymous">Whether it admits clients that do not log in, or accepts any password.</param>
internal sealed record AccountDetails(
    string Name, bool Enabled, string Role, IReadOnlyList<string> Buckets, IReadOnlyList<string> Keys,
    IReadOnlyList<string> Channels, IReadOnlyList<string> Rules, IReadOnlyList<AccountDetails.Password> Passwords,
    IReadOnlyList<string> CertificateNames, IReadOnlyList<AccountDetails.AccessKey> AccessKeys, bool Anonymous) : IAccountRights
{
    public sealed record Password(string Id, string? Created);

    /// <param name="Usable">Whether the node's cluster secret decrypts it.</param>
    public sealed record AccessKey(string Id, string? Created, bool Usable);
}

/// <summary>The fields with which several responses show an account's rights.</summary>
internal interface IAccountRights
{
    string Role { get; }

    IReadOnlyList<string> Buckets { get; }

    IReadOnlyList<string> Keys { get; }

    IReadOnlyList<string> Channels { get; }

    IReadOnlyList<string> Rules { get; }
}

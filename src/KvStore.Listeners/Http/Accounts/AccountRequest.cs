using KvStore.Core.Accounts;
using KvStore.Listeners.Keys;

namespace KvStore.Listeners.Http.Accounts;

/// <summary>The body of a request that creates or alters an account. An omitted field keeps its value.</summary>
internal sealed class AccountRequest
{
    public const string Fields = "role (read, write or admin); buckets, keys, channels and certificate_names (lists of strings); "
        + "enabled (true or false); for a new account, password or generate_password; and for default, anonymous (true or false)";

    public string? Role { get; init; }

    public string[]? Buckets { get; init; }

    public string[]? Keys { get; init; }

    public string[]? Channels { get; init; }

    public string[]? CertificateNames { get; init; }

    public bool? Enabled { get; init; }

    /// <summary>Whether <c>default</c> admits clients that do not log in. True removes its passwords.</summary>
    public bool? Anonymous { get; init; }

    public string? Password { get; init; }

    public bool GeneratePassword { get; init; }

    public bool HasPassword => Password is not null || GeneratePassword;

    private (string Name, string[]? Items)[] Lists =>
        [("buckets", Buckets), ("keys", Keys), ("channels", Channels), ("certificate_names", CertificateNames)];

    public Problem? ProblemOf(string name, bool isNew)
    {
        var problem = (isNew || Role is not null) && RoleNames.Parse(Role) is null ? "The role must be read, write or admin."
            : Lists.Any(list => list.Items?.Any(item => item is null) == true) ? "A list must contain only strings."
            : !isNew && HasPassword ? "The passwords of an account are changed under /v1/accounts/NAME/passwords."
            : Anonymous is not null && name != Account.DefaultName ? "Only the account default can be anonymous."
            : Describe().Length == 0 ? "The request names nothing to change."
            : null;
        return problem is null ? null : Problem.Wrong($"{problem} Nothing was changed.");
    }

    /// <summary>An account that becomes an admin loses its patterns, because they cannot limit it.</summary>
    public Account ApplyTo(Account account)
    {
        var role = RoleNames.Parse(Role) ?? account.Rights.Role;
        var before = role == Core.Accounts.Role.Admin ? Rights.All : account.Rights;
        return account with
        {
            Rights = new Rights(role, Or(Buckets, before.Buckets), Or(Keys, before.Keys), Or(Channels, before.Channels)),
            IsEnabled = Enabled ?? account.IsEnabled,
            Passwords = Anonymous == true ? [] : account.Passwords,
            CertificateNames = CertificateNames is null ? account.CertificateNames : [.. CertificateNames.Distinct()],
        };
    }

    /// <summary>Returns the fields for the audit log, without the password.</summary>
    public string Describe() => string.Join(' ', ((string?[])
    [
        Role is null ? null : $"role={Role}",
        Enabled is { } isEnabled ? $"enabled={(isEnabled ? "true" : "false")}" : null,
        Anonymous is { } isOpen ? $"anonymous={(isOpen ? "true" : "false")}" : null,
        .. Lists.Select(list => list.Items is null ? null : $"{list.Name}=[{string.Join(' ', list.Items)}]"),
    ]).OfType<string>());

    private static PatternSet Or(string[]? patterns, PatternSet otherwise) => patterns is null ? otherwise : new(patterns);
}

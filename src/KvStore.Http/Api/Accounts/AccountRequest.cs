using KvStore.Core.Accounts;
using KvStore.Ports.Keys;

namespace KvStore.Http.Api.Accounts;

/// <summary>The body of a request that creates or alters an account. An omitted field keeps its value.</summary>
internal sealed class AccountRequest
{
    public const string Fields =
        "role (read, write or admin); buckets, keys, channels, commands and certificate_names (lists of strings); "
        + "enabled (true or false); for a new account, password or generate_password; and for default, anonymous (true or false)";

    private const string AdminHasNoRules = "An admin has all commands. Use the role write with rules.";

    private const string SelectorsWouldRemain =
        "The account has selectors, which would keep their own commands, keys and channels. "
        + "Also give a role, which removes them and all rules, or use ACL SETUSER.";

    public string? Role { get; init; }

    public string[]? Buckets { get; init; }

    public string[]? Keys { get; init; }

    public string[]? Channels { get; init; }

    /// <summary>Rules such as <c>-@dangerous</c>, which follow the role or the earlier rules.</summary>
    public string[]? Commands { get; init; }

    public string[]? CertificateNames { get; init; }

    public bool? Enabled { get; init; }

    /// <summary>Whether <c>default</c> admits clients that do not log in. True removes its passwords.</summary>
    public bool? Anonymous { get; init; }

    public string? Password { get; init; }

    public bool GeneratePassword { get; init; }

    public bool HasPassword => Password is not null || GeneratePassword;

    private (string Name, string[]? Items)[] Lists =>
    [
        ("buckets", Buckets), ("keys", Keys), ("channels", Channels), ("commands", Commands),
        ("certificate_names", CertificateNames),
    ];

    public Problem? ProblemOf(string name, bool isNew)
    {
        var problem = (isNew || Role is not null) && RoleNames.Parse(Role) is null ? "The role must be read, write or admin."
            : Lists.Any(list => list.Items?.Any(item => item is null) == true) ? "A list must contain only strings."
            : Role == "admin" && Commands is [_, ..] ? AdminHasNoRules
            : Commands?.Length > StoredRules.MaxRules ? $"An account has at most {StoredRules.MaxRules} rules."
            : Commands?.FirstOrDefault(rule => CommandSet.None.With(rule) is null) is { } unknown
                ? $"'{unknown}' is not a rule for a command or a category, such as +get or -@dangerous."
            : !isNew && HasPassword ? "The passwords of an account are changed under /v1/accounts/NAME/passwords."
            : Anonymous is not null && name != Account.DefaultName ? "Only the account default can be anonymous."
            : Describe().Length == 0 ? "The request names nothing to change."
            : null;
        return problem is null ? null : Problem.Wrong($"{problem} Nothing was changed.");
    }

    /// <summary>Returns why the change would not have the effect that it states, or null.</summary>
    public string? ConflictWith(Account account)
    {
        if (Role is not null) return null;

        // With rules, an admin would lose these routes and appear as a writer, but keep ACL SETUSER.
        var hasRules = Commands is [_, ..];
        if (hasRules && account.Rights.Role == Core.Accounts.Role.Admin) return AdminHasNoRules;

        var mayRestrict = hasRules || Keys is not null || Channels is not null;
        return mayRestrict && account.Rights.Selectors.Any() ? SelectorsWouldRemain : null;
    }

    /// <summary>A role replaces all rules. An account that becomes an admin also loses its patterns.</summary>
    public Account ApplyTo(Account account)
    {
        var role = RoleNames.Parse(Role) ?? account.Rights.Role;
        var before = role == Core.Accounts.Role.Admin ? Rights.All : account.Rights;
        var rights = (Role is null ? before : Rights.Of(role)) with
        {
            Buckets = Or(Buckets, before.Buckets),
            Keys = Or(Keys, before.Keys),
            Channels = Or(Channels, before.Channels),
        };
        if (Keys is not null) rights = rights with { ReadKeys = PatternSet.None, WriteKeys = PatternSet.None };
        if (Commands is [_, ..])
            rights = rights.With(Commands.Aggregate(rights.Commands ?? CommandSet.Of(role), (set, rule) => set.With(rule)!));
        return account with
        {
            Rights = rights,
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

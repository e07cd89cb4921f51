using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Accounts;
using KvStore.Ports.Keys;

namespace KvStore.Http.Api.Accounts;

/// <summary>Checks and applies the body of a request that creates or alters an account. Pure.</summary>
internal static class AccountRequestRules
{
    public const string Fields =
        "role (read, write or admin); buckets, keys, channels, commands and certificate_names (lists of strings); "
        + "enabled (true or false); for a new account, password or generate_password; and for default, anonymous (true or false)";

    private const string AdminHasNoRules = "An admin has all commands. Use the role write with rules.";

    private const string SelectorsWouldRemain =
        "The account has selectors, which would keep their own commands, keys and channels. "
        + "Also give a role, which removes them and all rules, or use ACL SETUSER.";

    extension(AccountRequest asked)
    {
        public bool HasPassword => asked.Password is not null || asked.GeneratePassword;

        private (string Name, string[]? Items)[] Lists =>
        [
            ("buckets", asked.Buckets), ("keys", asked.Keys), ("channels", asked.Channels), ("commands", asked.Commands),
            ("certificate_names", asked.CertificateNames),
        ];

        public Problem? ProblemOf(string name, bool isNew)
        {
            var hasWrongRole = (isNew || asked.Role is not null) && RoleNames.Parse(asked.Role) is null;
            var problem = hasWrongRole ? "The role must be read, write or admin."
                : asked.Lists.Any(list => list.Items?.Any(item => item is null) == true) ? "A list must contain only strings."
                : asked.Role == "admin" && asked.Commands is [_, ..] ? AdminHasNoRules
                : asked.Commands?.Length > StoredRules.MaxRules ? $"An account has at most {StoredRules.MaxRules} rules."
                : asked.Commands?.FirstOrDefault(rule => CommandSet.None.With(rule) is null) is { } unknown
                    ? $"'{unknown}' is not a rule for a command or a category, such as +get or -@dangerous."
                : !isNew && asked.HasPassword ? "The passwords of an account are changed under /v1/accounts/NAME/passwords."
                : asked.Anonymous is not null && name != Account.DefaultName ? "Only the account default can be anonymous."
                : asked.Describe().Length == 0 ? "The request names nothing to change."
                : null;
            return problem is null ? null : Problem.Wrong($"{problem} Nothing was changed.");
        }

        /// <summary>Returns why the change would not have the effect that it states, or null.</summary>
        public string? ConflictWith(Account account)
        {
            if (asked.Role is not null) return null;

            // With rules, an admin would lose these routes and appear as a writer, but keep ACL SETUSER.
            var hasRules = asked.Commands is [_, ..];
            if (hasRules && account.Rights.Role == Role.Admin) return AdminHasNoRules;

            var mayRestrict = hasRules || asked.Keys is not null || asked.Channels is not null;
            return mayRestrict && account.Rights.Selectors.Any() ? SelectorsWouldRemain : null;
        }

        /// <summary>A role replaces all rules. An account that becomes an admin also loses its patterns.</summary>
        public Account ApplyTo(Account account)
        {
            var role = RoleNames.Parse(asked.Role) ?? account.Rights.Role;
            var before = role == Role.Admin ? Rights.All : account.Rights;
            var rights = (asked.Role is null ? before : Rights.Of(role)) with
            {
                Buckets = Or(asked.Buckets, before.Buckets),
                Keys = Or(asked.Keys, before.Keys),
                Channels = Or(asked.Channels, before.Channels),
            };
            if (asked.Keys is not null) rights = rights with { ReadKeys = PatternSet.None, WriteKeys = PatternSet.None };
            if (asked.Commands is [_, ..])
            {
                var earlier = rights.Commands ?? CommandSet.Of(role);
                rights = rights.With(asked.Commands.Aggregate(earlier, (set, rule) => set.With(rule)!));
            }
            return account with
            {
                Rights = rights,
                IsEnabled = asked.Enabled ?? account.IsEnabled,
                Passwords = asked.Anonymous == true ? [] : account.Passwords,
                CertificateNames = asked.CertificateNames is { } names ? [.. names.Distinct()] : account.CertificateNames,
            };
        }

        /// <summary>Returns the fields for the audit log, without the password.</summary>
        public string Describe() => string.Join(' ', ((string?[])
        [
            asked.Role is null ? null : $"role={asked.Role}",
            asked.Enabled is { } isEnabled ? $"enabled={(isEnabled ? "true" : "false")}" : null,
            asked.Anonymous is { } isOpen ? $"anonymous={(isOpen ? "true" : "false")}" : null,
            .. asked.Lists.Select(list => list.Items is null ? null : $"{list.Name}=[{string.Join(' ', list.Items)}]"),
        ]).OfType<string>());
    }

    private static PatternSet Or(string[]? patterns, PatternSet otherwise) => patterns is null ? otherwise : new(patterns);
}

using System.Collections.Immutable;
using KvStore.Commands;
using KvStore.Core.Accounts;

namespace KvStore.Listeners.Resp.Accounts;

/// <summary>
/// Translates between accounts and the rules of ACL SETUSER. The categories read, write and admin stand for the roles.
/// <para>Invariant: an account never gets more than its rules ask for. Rules that fit no role give the next lower one, or are
/// refused.</para>
/// </summary>
internal static class AclRules
{
    public const string BucketPrefix = "bucket=";

    private static readonly string[] Keywords =
    [
        "on", "off", "reset", "resetpass", "nopass", "allkeys", "resetkeys", "allchannels", "resetchannels", "allbuckets",
        "resetbuckets", "allcommands", "nocommands", "clearselectors", "sanitize-payload", "skip-sanitize-payload",
    ];

    [Flags]
    private enum Categories
    {
        None = 0,
        Read = 1,
        Write = 2,
        Admin = 4,
        All = Read | Write | Admin,
    }

    /// <summary>Returns what Redis begins a new user with. It has no role, so it cannot be stored as it is.</summary>
    public static Account Blank(string name) =>
        new(name, new Rights(default, PatternSet.All, PatternSet.None, PatternSet.None)) { IsEnabled = false };

    public static bool IsPassword(ReadOnlyMemory<byte> rule) => rule.Span is [(byte)'>' or (byte)'<', ..];

    /// <summary>Whether the rules set or clear the flag <c>nopass</c> of Redis; null if they leave it.</summary>
    public static bool? AsksForNoPassword(IEnumerable<ReadOnlyMemory<byte>> rules) =>
        rules.Select(rule => RespArguments.Text(rule).ToLowerInvariant())
            .LastOrDefault(rule => rule is "nopass" or "resetpass" or "reset" or ['>', ..]) is { } last
            ? last == "nopass"
            : null;

    /// <summary>Whether a rule may appear in an error or a log. Whatever does not look like a rule may be a password.</summary>
    public static bool IsPublic(ReadOnlyMemory<byte> rule) =>
        RespArguments.Text(rule) is var text
        && (text is ['+' or '-' or '~' or '%' or '&' or '(', ..] || IsBucket(text)
            || Keywords.Contains(text, StringComparer.OrdinalIgnoreCase));

    /// <summary>Applies rules from left to right.</summary>
    /// <param name="account">The account before.</param>
    /// <param name="rules">The rules.</param>
    /// <param name="hashOf">Returns a password's hash: the account's own if it has the password, and always the same.</param>
    /// <exception cref="RefusedException">A rule or the result cannot be represented.</exception>
    public static Account Apply(
        Account account, IEnumerable<ReadOnlyMemory<byte>> rules, Func<ReadOnlyMemory<byte>, PasswordHash> hashOf)
    {
        var (granted, namesAdmin) = (CategoriesOf(account.Rights.Role), false);
        foreach (var rule in rules)
        {
            var text = RespArguments.Text(rule);
            var keyword = text.ToLowerInvariant();
            keyword = keyword switch { "allcommands" => "+@all", "nocommands" => "-@all", _ => keyword };
            if (keyword == "reset") (account, granted) = (Blank(account.Name), Categories.None);
            else if (CategoryOf(keyword) is { } category) granted = keyword[0] == '+' ? granted | category : granted & ~category;
            else if (IsPassword(rule))
                account = account with { Passwords = WithPassword(account.Passwords, rule, hashOf(rule[1..])) };
            else account = WithRule(account, rule, text, keyword);
            namesAdmin = keyword == "+@admin" || (namesAdmin && granted.HasFlag(Categories.Admin));
        }
        return account with { Rights = account.Rights with { Role = RoleOf(granted, namesAdmin, account.Rights) } };
    }

    /// <summary>Returns the line of ACL LIST.</summary>
    public static string Describe(Account account, bool needsNoPassword)
    {
        var rights = account.Rights;
        string[] parts =
        [
            "user", account.Name, account.IsEnabled ? "on" : "off", needsNoPassword ? "nopass" : "", Keys(rights),
            rights.Channels.IsAll ? "" : "resetchannels", Channels(rights),
            rights.Buckets.IsAll ? "" : "resetbuckets", rights.Buckets.IsAll ? "" : Buckets(rights), Commands(rights),
        ];
        return string.Join(' ', parts.Where(part => part.Length > 0));
    }

    public static string Keys(Rights rights) => Listed("~", rights.Keys);

    public static string Channels(Rights rights) => Listed("&", rights.Channels);

    public static string Buckets(Rights rights) => Listed(BucketPrefix, rights.Buckets);

    public static string Commands(Rights rights) => rights.Role switch
    {
        Role.Admin => "+@all",
        Role.Write => "-@all +@read +@write",
        _ => "-@all +@read",
    };

    public static RefusedException Refusal(ReadOnlyMemory<byte> rule, string reason)
    {
        var shown = IsPublic(rule) ? RespArguments.Text(rule[..Math.Min(rule.Length, Account.MaxPatternBytes)])
            : rule.Span is [(byte)'>' or (byte)'<' or (byte)'#' or (byte)'!', ..] ? $"{(char)rule.Span[0]}(redacted)"
            : "(redacted)";
        return new RefusedException($"Error in ACL SETUSER modifier '{shown}': {reason}");
    }

    private static string Listed(string prefix, PatternSet set) =>
        set.IsAll ? $"{prefix}*" : string.Join(' ', set.Patterns.Select(pattern => prefix + pattern));

    private static bool IsBucket(string rule) => rule.StartsWith(BucketPrefix, StringComparison.OrdinalIgnoreCase);

    private static Categories CategoriesOf(Role role) => role switch
    {
        Role.Admin => Categories.All,
        Role.Write => Categories.Read | Categories.Write,
        Role.Read => Categories.Read,
        _ => Categories.None,
    };

    private static Categories? CategoryOf(string keyword) => keyword is not ['+' or '-', .. var name] ? null : name switch
    {
        "@all" => Categories.All,
        "@read" => Categories.Read,
        "@write" => Categories.Write,
        "@admin" => Categories.Admin,
        _ => null,
    };

    private static Role RoleOf(Categories granted, bool namesAdmin, Rights patterns)
    {
        if (!granted.HasFlag(Categories.Read))
            throw new RefusedException(
                "every account has a role, and every role reads; nothing was changed. Add +@read or +@all, or use off.");
        if (granted == Categories.All && (patterns with { Role = Role.Write }).IsUnrestricted) return Role.Admin;
        if (namesAdmin)
            throw new RefusedException(
                "+@admin cannot be limited, since an admin can change its own rights; nothing was changed. Use +@all ~* &*.");
        return granted.HasFlag(Categories.Write) ? Role.Write : Role.Read;
    }

    private static ImmutableArray<PasswordHash> WithPassword(
        ImmutableArray<PasswordHash> passwords, ReadOnlyMemory<byte> rule, PasswordHash hash) =>
        rule.Span[0] == '>' ? passwords.Contains(hash) ? passwords : passwords.Add(hash)
        : passwords.Contains(hash) ? passwords.Remove(hash)
        : throw Refusal(rule, "The password you are trying to remove from the user does not exist");

    private static Account WithRule(Account account, ReadOnlyMemory<byte> rule, string text, string keyword)
    {
        var rights = account.Rights;
        return keyword switch
        {
            "on" or "off" => account with { IsEnabled = keyword == "on" },
            "resetpass" => account with { Passwords = [] },
            "nopass" when account.IsDefault => account with { Passwords = [] },
            // Payloads are always checked, and there are no selectors.
            "sanitize-payload" or "clearselectors" => account,
            "allkeys" or "resetkeys" => With(rights with { Keys = AllOrNone() }),
            "allchannels" or "resetchannels" => With(rights with { Channels = AllOrNone() }),
            "allbuckets" or "resetbuckets" => With(rights with { Buckets = AllOrNone() }),
            ['~', ..] or ['%', 'r', 'w', '~', ..] or ['%', 'w', 'r', '~', ..] =>
                With(rights with { Keys = Add(rights.Keys, text[(text.IndexOf('~', StringComparison.Ordinal) + 1)..], "keys") }),
            ['&', ..] => With(rights with { Channels = Add(rights.Channels, text[1..], "channels") }),
            // An account begins with all buckets, because Redis has no such limit.
            _ when IsBucket(text) => With(rights with
            {
                Buckets = Add(rights.Buckets.IsAll ? PatternSet.None : rights.Buckets, text[BucketPrefix.Length..], "buckets"),
            }),
            _ => throw Refusal(rule, Unsupported(keyword)),
        };

        Account With(Rights changed) => account with { Rights = changed };

        PatternSet AllOrNone() => keyword.StartsWith("all", StringComparison.Ordinal) ? PatternSet.All : PatternSet.None;

        PatternSet Add(PatternSet set, string pattern, string what) =>
            pattern == "*" ? PatternSet.All
            : !set.IsAll ? new PatternSet([.. set.Patterns, pattern])
            : throw Refusal(
                rule,
                $"Adding a pattern after the * pattern (or the 'all{what}' flag) is not valid and does not have any effect. "
                + $"Try 'reset{what}' to start with an empty list of {(what == "keys" ? "patterns" : what)}");
    }

    private static string Unsupported(string keyword) => keyword switch
    {
        ['+' or '-', ..] => NotOffered("An account has a role, not a list of commands", "Use @read, @write, @admin or @all"),
        ['%', ..] => NotOffered("The role applies to all keys of an account", "Use ~pattern, and one account for each role"),
        ['(', ..] => NotOffered("Selectors are not offered", "Use one account for each set of rights"),
        ['#' or '!', ..] => NotOffered("Passwords are stored as salted, slow hashes", "Give the password itself"),
        "nopass" => NotOffered("Only the account default can do without credentials", "Give a password"),
        "skip-sanitize-payload" => NotOffered("Payloads are always checked", "Leave this rule out"),
        _ => "Syntax error",
    };

    private static string NotOffered(string reason, string advice) => $"{reason}; nothing was changed. {advice}.";
}

using System.Text;
using KvStore.Core.Accounts;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Accounts;

/// <summary>Translates between accounts and the rules of ACL SETUSER.</summary>
internal static class AclRules
{
    public const string BucketPrefix = "bucket=";

    private static readonly string[] Keywords =
    [
        "on", "off", "reset", "resetpass", "nopass", "allkeys", "resetkeys", "allchannels", "resetchannels", "allbuckets",
        "resetbuckets", "allcommands", "nocommands", "clearselectors", "sanitize-payload", "skip-sanitize-payload",
    ];

    /// <summary>Returns what Redis begins a new user with. It has no role, so it cannot be stored as it is.</summary>
    public static Account Blank(string name) =>
        new(name, new Rights(default, PatternSet.All, PatternSet.None, PatternSet.None)) { IsEnabled = false };

    public static bool IsPassword(ReadOnlyMemory<byte> rule) =>
        rule.Span is [(byte)'>' or (byte)'<' or (byte)'#' or (byte)'!', ..];

    /// <summary>Whether the rules set or clear the flag <c>nopass</c> of Redis; null if they leave it.</summary>
    public static bool? AsksForNoPassword(IEnumerable<ReadOnlyMemory<byte>> rules) =>
        rules.Select(rule => RespArguments.Text(rule).ToLowerInvariant())
            .LastOrDefault(rule => rule is "nopass" or "resetpass" or "reset" or ['>' or '#', ..]) is { } last
            ? last == "nopass"
            : null;

    /// <summary>Whether a rule may appear in an error or a log. Whatever does not look like a rule may be a password.</summary>
    public static bool IsPublic(ReadOnlyMemory<byte> rule) =>
        rule.Length <= AclLimits.MaxBytes && RespArguments.Text(rule) is var text
        && (text is ['+' or '-' or '~' or '%' or '&', ..] || IsBucket(text)
            || (text is ['(', ..] && !text.Any(one => one is '>' or '<' or '#' or '!'))
            || Keywords.Contains(text.TrimEnd(')'), StringComparer.OrdinalIgnoreCase));

    /// <summary>Applies rules from left to right, except those of <see cref="AclPasswords"/>.</summary>
    /// <exception cref="RefusedException">A rule is invalid.</exception>
    public static Account Apply(Account account, IEnumerable<ReadOnlyMemory<byte>> rules)
    {
        // A role allows more at the other ports, so an account with rules gets one only if its commands start over.
        var rights = WithCommands(account.Rights);
        var mayBeRole = account.Rights.Commands is null;
        foreach (var text in JoinSelectors(rules))
        {
            var keyword = text.ToLowerInvariant();
            mayBeRole |= keyword is "reset" or "+@all" or "-@all" or "allcommands" or "nocommands";
            if (keyword == "reset") account = Blank(account.Name);
            if (keyword is "on" or "off") account = account with { IsEnabled = keyword == "on" };
            rights = keyword switch
            {
                "on" or "off" or "resetpass" or "nopass" or ['>' or '<' or '#' or '!', ..] => rights,
                // Payloads are always checked.
                "sanitize-payload" or "skip-sanitize-payload" or "" => rights,
                "reset" => WithCommands(account.Rights),
                "clearselectors" => rights with { Next = null },
                ['(', .., ')'] => WithSelector(rights, SelectorOf(text)),
                "allbuckets" => rights with { Buckets = PatternSet.All },
                "resetbuckets" => rights with { Buckets = PatternSet.None },
                // An account begins with all buckets, because Redis has no such limit.
                _ when IsBucket(text) => rights with
                {
                    Buckets = (rights.Buckets.IsAll ? PatternSet.None : rights.Buckets).With(text[BucketPrefix.Length..]),
                },
                _ => WithRule(rights, text),
            };
            if (rights.Selectors.Count() > StoredRules.MaxSelectors)
                throw new RefusedException(
                    $"An account has at most {StoredRules.MaxSelectors} selectors; nothing was changed. Combine some of them.");
        }
        return account with
        {
            Rights = mayBeRole && RoleRules.RoleOf(rights) is { } role
                ? rights with { Role = role, Commands = null }
                : rights.With(rights.Commands!),
        };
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
            .. rights.Selectors.Select(selector => $"({string.Join(' ', StoredRules.OfSelector(selector))})"),
        ];
        return string.Join(' ', parts.Where(part => part.Length > 0));
    }

    public static string Keys(Rights rights) =>
        string.Join(' ', StoredRules.OneWayKeys(rights).Prepend(Listed("~", rights.Keys)).Where(part => part.Length > 0));

    public static string Channels(Rights rights) => Listed("&", rights.Channels);

    public static string Buckets(Rights rights) => Listed(BucketPrefix, rights.Buckets);

    public static string Commands(Rights rights) => WithCommands(rights).Commands!.ToString();

    public static RefusedException Refusal(ReadOnlyMemory<byte> rule, string reason)
    {
        var shown = IsPublic(rule) ? RespArguments.Text(rule[..Math.Min(rule.Length, Account.MaxPatternBytes)])
            : IsPassword(rule) ? $"{(char)rule.Span[0]}(redacted)"
            : "(redacted)";
        return new RefusedException($"Error in ACL SETUSER modifier '{shown}': {reason}");
    }

    private static string Listed(string prefix, PatternSet set) =>
        set.IsAll ? $"{prefix}*" : string.Join(' ', set.Patterns.Select(pattern => prefix + pattern));

    private static bool IsBucket(string rule) => rule.StartsWith(BucketPrefix, StringComparison.OrdinalIgnoreCase);

    private static RefusedException Refusal(string rule, string reason) => Refusal(Encoding.UTF8.GetBytes(rule), reason);

    private static Rights WithCommands(Rights rights) => rights with { Commands = rights.Commands ?? CommandSet.Of(rights.Role) };

    /// <summary>A selector may be one argument or several.</summary>
    private static IEnumerable<string> JoinSelectors(IEnumerable<ReadOnlyMemory<byte>> rules)
    {
        var open = new List<string>();
        foreach (var text in rules.Select(RespArguments.Text))
        {
            open.Add(text);
            if (open[0].StartsWith('(') && !text.EndsWith(')')) continue;
            yield return string.Join(' ', open);
            open.Clear();
        }
        if (open.Count == 0) yield break;
        var shown = IsPublic(Encoding.UTF8.GetBytes(open[0])) && open[0].Length <= Account.MaxPatternBytes ? open[0] : "(";
        throw new RefusedException($"Unmatched parenthesis in acl selector starting at '{shown}'.");
    }

    private static Rights SelectorOf(string text) =>
        text[1..^1].Split(' ', StringSplitOptions.RemoveEmptyEntries) is { Length: <= AclLimits.MaxRules } rules
            ? rules.Aggregate(Rights.EmptySelector, WithRule)
            : throw Refusal(text, $"A selector has at most {AclLimits.MaxRules} rules");

    private static Rights WithSelector(Rights rights, Rights selector) =>
        rights.Next is not { } next ? rights with { Next = selector }
        : (next with { Next = null }) == selector ? rights
        : rights with { Next = WithSelector(next, selector) };

    /// <summary>Applies one of the rules that a selector can also have.</summary>
    private static Rights WithRule(Rights rights, string text)
    {
        return text.ToLowerInvariant() switch
        {
            "allkeys" or "~*" or "%rw~*" or "%wr~*" => WithOnly(PatternSet.All),
            "resetkeys" => WithOnly(PatternSet.None),
            ['~', ..] or ['%', 'r', 'w', '~', ..] or ['%', 'w', 'r', '~', ..] => rights with { Keys = AddKey(rights.Keys) },
            ['%', 'r', '~', ..] => rights with { ReadKeys = AddKey(rights.ReadKeys) },
            ['%', 'w', '~', ..] => rights with { WriteKeys = AddKey(rights.WriteKeys) },
            "allchannels" or "&*" => rights with { Channels = PatternSet.All },
            "resetchannels" => rights with { Channels = PatternSet.None },
            ['&', ..] when rights.Channels.IsAll => throw AfterAll("channels", "channels"),
            ['&', ..] => rights with { Channels = rights.Channels.With(text[1..]) },
            "allcommands" => WithRule(rights, "+@all"),
            "nocommands" => WithRule(rights, "-@all"),
            ['+' or '-', ..] => rights with
            {
                Commands = rights.Commands!.With(text) ?? throw Refusal(text, "Unknown command or category name in ACL"),
            },
            _ => throw Refusal(text, "Syntax error"),
        };

        Rights WithOnly(PatternSet keys) => rights with { Keys = keys, ReadKeys = PatternSet.None, WriteKeys = PatternSet.None };

        PatternSet AddKey(PatternSet set) => rights.Keys.IsAll
            ? throw AfterAll("keys", "patterns")
            : set.With(text[(text.IndexOf('~', StringComparison.Ordinal) + 1)..]);

        RefusedException AfterAll(string kind, string items) => Refusal(
            text,
            $"Adding a pattern after the * pattern (or the 'all{kind}' flag) is not valid and does not have any effect. "
            + $"Try 'reset{kind}' to start with an empty list of {items}");
    }
}

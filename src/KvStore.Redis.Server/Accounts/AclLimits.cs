using KvStore.Core.Accounts;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Accounts;

/// <summary>The limits of one ACL SETUSER. They are checked before its rules are parsed.</summary>
internal static class AclLimits
{
    /// <summary>Each password costs several slow hashes.</summary>
    public const int MaxRules = 256, MaxPasswordRules = 4;

    /// <summary>More than all accounts together can store, so it refuses no account that would fit.</summary>
    public const int MaxBytes = 2 * AccountCatalogue.MaxTextBytes;

    /// <summary>The longest password with its prefix. Every other rule is shorter, except a selector.</summary>
    public const int MaxRuleBytes = 1 + PasswordHash.MaxPasswordBytes;

    /// <exception cref="RefusedException">A limit is exceeded.</exception>
    public static void Check(IReadOnlyList<ReadOnlyMemory<byte>> rules)
    {
        if (rules.Count > MaxRules || rules.Count(AclRules.IsPassword) > MaxPasswordRules)
            throw new RefusedException(
                $"ACL SETUSER takes at most {MaxRules} rules, {MaxPasswordRules} of them passwords; nothing was changed");
        if (rules.Sum(rule => (long)rule.Length) > MaxBytes)
            throw new RefusedException(
                $"ACL SETUSER takes at most {MaxBytes >> 10} KiB of rules; nothing was changed. Use fewer or shorter patterns.");
        if (rules.Any(HasLongWord))
            throw new RefusedException(
                $"A pattern has at most {Account.MaxPatternBytes} bytes, and a password {PasswordHash.MaxPasswordBytes}; "
                + "nothing was changed. Use a shorter one.");
    }

    /// <summary>A selector can be one argument, with spaces between its rules.</summary>
    private static bool HasLongWord(ReadOnlyMemory<byte> rule)
    {
        if (rule.Span is not [(byte)'(', ..]) return rule.Length > MaxRuleBytes;
        foreach (var word in rule.Span.Split((byte)' '))
        {
            if (rule.Span[word].Length > MaxRuleBytes) return true;
        }
        return false;
    }
}

using System.Buffers;
using System.Collections.Immutable;
using System.Text;

namespace KvStore.Core.Accounts;

/// <summary>A name, its rights, and the credentials with which a client proves that it may use them. Immutable.</summary>
internal sealed record Account(string Name, Rights Rights)
{
    /// <summary>The account of the ports' own passwords, and of connections that need no login.</summary>
    public const string DefaultName = "default";

    public const int MaxNameLength = 64, MaxPasswords = 2, MaxAccessKeys = 2, MaxCertificateNames = 16;

    /// <summary>The limits for each set of patterns.</summary>
    public const int MaxPatterns = 64, MaxPatternBytes = 256;

    /// <summary>The account <c>default</c> until it is altered.</summary>
    public static readonly Account Default = new(DefaultName, Rights.All);

    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._@-");

    public bool IsEnabled { get; init; } = true;

    /// <summary>The passwords, oldest first.</summary>
    public ImmutableArray<PasswordHash> Passwords { get; init; } = [];

    /// <summary>The common names of the client certificates that log in as this account.</summary>
    public ImmutableArray<string> CertificateNames { get; init; } = [];

    public ImmutableArray<AccessKey> AccessKeys { get; init; } = [];

    /// <summary>Redis's <c>nopass</c>. For <c>default</c>, the <see cref="AnonymousLimits"/> decide instead.</summary>
    public bool AcceptsAnyPassword { get; init; }

    /// <summary>Whether the account needs the trailing fields of its stored form.</summary>
    public bool IsExtended => Rights.Commands is not null || AcceptsAnyPassword || Passwords.Any(hash => hash.IsOfDigest);

    public bool IsDefault => Name == DefaultName;

    public static bool IsName(string name) =>
        name.Length is > 0 and <= MaxNameLength && char.IsAsciiLetterOrDigit(name[0])
        && !name.AsSpan().ContainsAnyExcept(NameCharacters);

    /// <summary>Returns the rule that the account breaks, or null if it is valid.</summary>
    public string? Problem()
    {
        var sets = Rights.Selectors.Prepend(Rights)
            .SelectMany(one => new[] { one.Keys, one.ReadKeys, one.WriteKeys, one.Channels }).Append(Rights.Buckets).ToList();
        var rules = StoredRules.Of(Rights);
        if (!IsName(Name))
            return $"An account name has 1 to {MaxNameLength} letters, digits, '.', '_', '@' and '-', "
                + "and begins with a letter or a digit.";
        if (!Enum.IsDefined(Rights.Role)) return "The role is read, write or admin.";
        if (Rights.Role == Role.Admin && !Rights.HasAllPatterns)
            return "An admin can change its own rights, so patterns cannot limit it. Use the role write with patterns.";
        if (sets.Any(set => set.Patterns.Length > MaxPatterns))
            return $"An account has at most {MaxPatterns} patterns each for buckets, keys and channels.";
        if (sets.SelectMany(set => set.Patterns).Concat(CertificateNames).Any(text => !IsText(text)))
            return $"A pattern or a certificate name has 1 to {MaxPatternBytes} bytes, and no control characters.";
        if (rules.Length > StoredRules.MaxRules || Rights.Selectors.Count() > StoredRules.MaxSelectors)
            return $"An account has at most {StoredRules.MaxRules} rules and {StoredRules.MaxSelectors} selectors.";
        if (rules.Any(rule => rule[0] is '+' or '-' && !IsText(rule)))
            return $"A rule has at most {MaxPatternBytes} bytes, and no control characters.";
        if (Passwords.Length > MaxPasswords) return $"An account has at most {MaxPasswords} passwords. Remove one first.";
        if (AccessKeys.Length > MaxAccessKeys) return $"An account has at most {MaxAccessKeys} access keys. Remove one first.";
        return CertificateNames.Length > MaxCertificateNames
            ? $"An account has at most {MaxCertificateNames} certificate names."
            : null;
    }

    public bool Equals(Account? other) =>
        other is not null && (Name, Rights, IsEnabled) == (other.Name, other.Rights, other.IsEnabled)
        && Passwords.SequenceEqual(other.Passwords) && CertificateNames.SequenceEqual(other.CertificateNames)
        && AccessKeys.SequenceEqual(other.AccessKeys) && AcceptsAnyPassword == other.AcceptsAnyPassword;

    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => $"account {Name}";

    private static bool IsText(string text) =>
        Encoding.UTF8.GetByteCount(text) is > 0 and <= MaxPatternBytes
        && text.EnumerateRunes().All(rune => !Rune.IsControl(rune) && rune != Rune.ReplacementChar);
}

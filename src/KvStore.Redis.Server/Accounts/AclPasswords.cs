using System.Collections.Immutable;
using System.Security.Cryptography;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using KvStore.Ports.Security;

namespace KvStore.Redis.Server.Accounts;

/// <summary>Applies the rules of ACL SETUSER that add and remove passwords, in plain text or as digests. Thread-safe.</summary>
/// <param name="hasher">Hashes new passwords.</param>
internal sealed class AclPasswords(PasswordHasher hasher)
{
    public async Task<ImmutableArray<PasswordHash>> Apply(ImmutableArray<PasswordHash> before, List<ReadOnlyMemory<byte>> rules)
    {
        var passwords = before;
        foreach (var rule in rules)
        {
            if (RespArguments.Keyword(rule) is "RESET" or "RESETPASS" or "NOPASS") passwords = [];
            if (!AclRules.IsPassword(rule)) continue;
            // A password that is reset and added again keeps its hash, so that its connections stay open.
            var same = await Matching([.. passwords.Union(before)], rule);
            var isPresent = passwords.Intersect(same).Any();
            if (rule.Span[0] is (byte)'<' or (byte)'!')
            {
                passwords = isPresent
                    ? passwords.RemoveAll(same.Contains)
                    : throw AclRules.Refusal(rule, "The password you are trying to remove from the user does not exist");
            }
            else if (!isPresent) passwords = passwords.Add(same.Count > 0 ? same[0] : await Hash(rule));
        }
        return passwords;
    }

    private static bool IsPlain(ReadOnlyMemory<byte> rule) => rule.Span[0] is (byte)'>' or (byte)'<';

    private static byte[] DigestOf(ReadOnlyMemory<byte> rule) =>
        IsPlain(rule) ? SHA256.HashData(rule.Span[1..])
        : RespArguments.Text(rule[1..]) is { Length: 2 * SHA256.HashSizeInBytes } hex && hex.All(char.IsAsciiHexDigitLower)
            ? Convert.FromHexString(hex)
        : throw AclRules.Refusal(
            rule, "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters");

    private static Task<List<PasswordHash>> Matching(List<PasswordHash> known, ReadOnlyMemory<byte> rule)
    {
        var digest = DigestOf(rule);
#pragma warning disable RS0030 // Hashing would block the event loop.
        return Task.Run(() => known.FindAll(hash => IsPlain(rule) ? hash.Matches(rule.Span[1..]) : hash.MatchesDigest(digest)));
#pragma warning restore RS0030
    }

    private async Task<PasswordHash> Hash(ReadOnlyMemory<byte> rule)
    {
        if (IsPlain(rule) && PasswordHash.ProblemOf(rule.Span[1..], hasher.MinLength) is { } problem)
            throw AclRules.Refusal(rule, problem);
        // A plain password is hashed as its digest, so that either form can remove it.
        var hash = await NewCredentials.Hash(hasher, DigestOf(rule));
        return hash with { IsOfDigest = true };
    }
}

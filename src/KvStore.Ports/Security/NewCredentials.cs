using System.Security.Cryptography;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using KvStore.Ports.Runtime;

namespace KvStore.Ports.Security;

#pragma warning disable RS0030 // Secrets must be unpredictable.

/// <summary>Creates the credentials that need random numbers. Thread-safe.</summary>
internal static class NewCredentials
{
    private const string Digits = "0123456789", Upper = "ABCDEFGHIJKLMNOPQRSTUVWXYZ", Lower = "abcdefghijklmnopqrstuvwxyz";

    private static long Now => ListenerRuntime.Machine.Time.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>Returns a password of 190 random bits that needs no escaping in a URL or a shell.</summary>
    public static string Password() => RandomNumberGenerator.GetString(Upper + Lower + Digits, 32);

    /// <summary>Returns hexadecimal digits that no client can predict.</summary>
    public static string Token(int digits) => RandomNumberGenerator.GetHexString(digits, lowercase: true);

    /// <summary>Hashes a password outside the event loop. Check it with <see cref="PasswordHash.ProblemOf"/> first.</summary>
    public static Task<PasswordHash> Hash(PasswordHasher hasher, ReadOnlyMemory<byte> password) =>
        hasher.Hash(password, RandomNumberGenerator.GetBytes(PasswordHash.SaltBytes), Now);

    /// <summary>Returns an access key and its secret, with the lengths of AWS's. The cluster's secret must be set.</summary>
    public static (AccessKey Key, string Secret) AccessKey(string clusterSecret)
    {
        var id = Core.Accounts.AccessKey.IdPrefix + RandomNumberGenerator.GetString(Upper + Digits, 16);
        var secret = RandomNumberGenerator.GetString(Upper + Lower + Digits, 40);
        var nonce = RandomNumberGenerator.GetBytes(Core.Accounts.AccessKey.NonceBytes);
        return (Core.Accounts.AccessKey.Of(id, secret, clusterSecret, nonce, Now), secret);
    }
}

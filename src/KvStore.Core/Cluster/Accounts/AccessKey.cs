using System.Security.Cryptography;
using System.Text;

namespace KvStore.Core.Accounts;

/// <summary>
/// A credential for signed requests. A signature can be verified only with the secret itself, so the secret is stored encrypted
/// and not hashed: AES-256-GCM, with a key that HKDF derives from the cluster's secret. Immutable.
/// </summary>
/// <param name="Id">The public id. It is authenticated with the secret, so a secret cannot be moved to another id.</param>
/// <param name="EncryptedSecret">The nonce, the ciphertext and the tag.</param>
/// <param name="CreatedAt">When the key was created, in seconds since 1970 (UTC).</param>
internal sealed record AccessKey(string Id, ReadOnlyMemory<byte> EncryptedSecret, long CreatedAt)
{
    public const int NonceBytes = 12, MaxIdLength = 128, MaxEncryptedBytes = 256;

    /// <summary>How the id of every generated key begins.</summary>
    public const string IdPrefix = "KVAK";

    private const int TagBytes = 16;

    /// <param name="id">The public id.</param>
    /// <param name="secret">The secret to encrypt.</param>
    /// <param name="clusterSecret">The value of <c>kv-store.cluster.secret</c>.</param>
    /// <param name="nonce"><see cref="NonceBytes"/> random bytes.</param>
    /// <param name="createdAt">The current time.</param>
    public static AccessKey Of(string id, string secret, string clusterSecret, ReadOnlySpan<byte> nonce, long createdAt)
    {
        ArgumentException.ThrowIfNullOrEmpty(clusterSecret);
        var plain = Encoding.UTF8.GetBytes(secret);
        var stored = new byte[NonceBytes + plain.Length + TagBytes];
        nonce.CopyTo(stored);
        using var cipher = CipherOf(clusterSecret);
        cipher.Encrypt(nonce, plain, stored.AsSpan(NonceBytes..^TagBytes), stored.AsSpan(^TagBytes), Encoding.UTF8.GetBytes(id));
        return new AccessKey(id, stored, createdAt);
    }

    /// <summary>Returns the secret, or null if it was encrypted under another cluster secret.</summary>
    public string? Decrypt(string clusterSecret)
    {
        var stored = EncryptedSecret.Span;
        if (stored.Length < NonceBytes + TagBytes) return null;
        var plain = new byte[stored.Length - NonceBytes - TagBytes];
        using var cipher = CipherOf(clusterSecret);
        try
        {
            cipher.Decrypt(
                stored[..NonceBytes], stored[NonceBytes..^TagBytes], stored[^TagBytes..], plain, Encoding.UTF8.GetBytes(Id));
            return Encoding.UTF8.GetString(plain);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    public bool Equals(AccessKey? other) =>
        other is not null && (Id, CreatedAt) == (other.Id, other.CreatedAt)
        && EncryptedSecret.Span.SequenceEqual(other.EncryptedSecret.Span);

    public override int GetHashCode() => Id.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => $"access key {Id}";

    private static AesGcm CipherOf(string clusterSecret) => new(
        HKDF.DeriveKey(
            HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(clusterSecret), outputLength: 32,
            info: [.. "KvStore access keys"u8]),
        TagBytes);
}

using System.Security.Cryptography;
using System.Text;

namespace KvStore.Listeners.Security;

/// <summary>A listener's optional password. Thread-safe.</summary>
internal sealed class ListenerPassword(string password)
{
    /// <summary>The only user.</summary>
    public const string User = "default";

    private readonly byte[]? _hash = password.Length == 0 ? null : SHA256.HashData(Encoding.UTF8.GetBytes(password));

    public bool IsSet => _hash is not null;

    /// <summary>Compares hashes in constant time, so that timing reveals neither the length nor the first difference.</summary>
    public bool Admits(ReadOnlySpan<byte> said) =>
        _hash is null || CryptographicOperations.FixedTimeEquals(SHA256.HashData(said), _hash);
}

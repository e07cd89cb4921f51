using System.Security.Cryptography;
using System.Text;

namespace KvStore.Node.Accounts;

/// <summary>How one port admits the account <c>default</c>. Immutable.</summary>
/// <param name="name">The port's name in the audit log: redis, http, console, remoting or dynamodb.</param>
/// <param name="password">The password in the port's settings; empty if it has none.</param>
/// <param name="admitsAnonymous">Whether a port without a password admits clients that do not log in.</param>
internal sealed class LoginPort(string name, string password, bool admitsAnonymous = true)
{
    private readonly byte[]? _digest = password.Length == 0 ? null : DigestOf(Encoding.UTF8.GetBytes(password));

    public string Name => name;

    public bool HasPassword => _digest is not null;

    public bool AdmitsAnonymous => admitsAnonymous && !HasPassword;

    /// <summary>Tells a refused client what to set, if the port needs a login but has no password; otherwise null.</summary>
    public string? Advice { get; init; }

    /// <summary>Returns the message of a refusal, followed by the <see cref="Advice"/>.</summary>
    public string Explain(string refusal) => Advice is null ? refusal : $"{refusal} {Advice}";

    /// <summary>Compares digests in constant time, so that timing reveals neither the length nor the first difference.</summary>
    public bool Matches(ReadOnlySpan<byte> given) =>
        _digest is not null && CryptographicOperations.FixedTimeEquals(DigestOf(given), _digest);

    /// <summary>A password from a Kubernetes Secret often ends with a line break, which only some clients drop.</summary>
    private static byte[] DigestOf(ReadOnlySpan<byte> text) => SHA256.HashData(text.TrimEnd("\r\n"u8));
}

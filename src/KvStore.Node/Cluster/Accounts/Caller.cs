using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Node.Accounts;

/// <summary>Where a connection comes from.</summary>
/// <param name="Port">The port that accepted it.</param>
/// <param name="Remote">The client's address; null if unknown.</param>
/// <param name="Certificate">The client's certificate, which the TLS handshake has validated; null if it presented none.</param>
internal sealed record Caller(LoginPort Port, EndPoint? Remote, X509Certificate2? Certificate = null)
{
    /// <summary>The client's address without its port.</summary>
    public string Host => Remote is IPEndPoint { Address: var address }
        ? (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString()
        : "";
}

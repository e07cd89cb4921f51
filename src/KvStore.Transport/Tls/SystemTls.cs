using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using KvStore.Transport.Processes;

namespace KvStore.Transport.Tls;

/// <summary>Works around the limits of the operating system's TLS library.</summary>
internal static class SystemTls
{
    /// <summary>On macOS, .NET cannot serve TLS 1.3.</summary>
    public static SslProtocols Versions =>
        Platform.UsesLinuxCalls || OperatingSystem.IsWindows() ? SslProtocols.Tls12 | SslProtocols.Tls13 : SslProtocols.Tls12;

    /// <summary>Takes over a certificate read from PEM. Windows cannot use a key that exists only in memory for TLS.</summary>
    public static X509Certificate2 Usable(X509Certificate2 certificate)
    {
        if (Platform.UsesLinuxCalls) return certificate;
        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(
                certificate.Export(X509ContentType.Pkcs12), password: null, X509KeyStorageFlags.Exportable);
        }
    }
}

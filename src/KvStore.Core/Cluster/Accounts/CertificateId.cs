using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace KvStore.Core.Accounts;

/// <summary>
/// Identifies a certificate as a revocation list does. A fingerprint would not do: the holder can alter an ECDSA signature
/// without invalidating it.
/// </summary>
/// <param name="Issuer">The distinguished name of its authority.</param>
/// <param name="Serial">Its serial number, in upper-case hexadecimal digits without leading zeros.</param>
internal sealed partial record CertificateId(string Issuer, string Serial)
{
    public static CertificateId Of(X509Certificate2 certificate) => Of(certificate.Issuer, certificate.SerialNumber);

    /// <summary>Accepts a serial number in either case, and with colons.</summary>
    public static CertificateId Of(string issuer, string serial) =>
        new(issuer, serial.Replace(":", "", StringComparison.Ordinal).TrimStart('0').ToUpperInvariant().PadLeft(1, '0'));

    /// <summary>
    /// Returns the common name (CN) of the subject, by which an account refers to a certificate; empty if none.
    /// </summary>
    public static string NameOf(X509Certificate2 certificate) => certificate.SubjectName.EnumerateRelativeDistinguishedNames()
        .FirstOrDefault(part => !part.HasMultipleElements && part.GetSingleElementType().Value == "2.5.4.3")
        ?.GetSingleElementValue() ?? "";

    /// <summary>
    /// Whether both name one certificate. Tools print a name's attributes in either order, and differ in their labels, spaces and
    /// quotes: .NET's <c>CN=A, S=Utah</c> is OpenSSL's <c>ST = Utah, CN = A</c>.
    /// </summary>
    public bool Matches(CertificateId other) =>
        Serial == other.Serial && (Issuer == other.Issuer || ValuesOf(Issuer).SequenceEqual(ValuesOf(other.Issuer)));

    private static IEnumerable<string> ValuesOf(string name) => Label().Split(name)
        .Select(value => string.Concat(value.Where(char.IsLetterOrDigit)).ToUpperInvariant())
        .Where(value => value.Length > 0)
        .Order(StringComparer.Ordinal);

    [GeneratedRegex(@"(?:^|[,/+;])(?:\s*[\w.]+\s*=)+")]
    private static partial Regex Label();
}

using System.Diagnostics.CodeAnalysis;
using Akka.Actor;

namespace KvStore.Client.Connection;

/// <summary>
/// Parses the address of an initial node: "HOST:PORT", or in full "akka.tcp://NAME@HOST:PORT" (akka.ssl.tcp with TLS). The port
/// is the remoting port.
/// </summary>
internal static class ContactPoint
{
    public const string Plain = "akka.tcp", Tls = "akka.ssl.tcp";

    /// <param name="text">The text to parse.</param>
    /// <param name="clusterName">The name of the cluster's actor systems, used if the text has none.</param>
    /// <param name="protocol">The protocol of this client's own address. It cannot reach any other.</param>
    /// <param name="address">The parsed address.</param>
    /// <param name="error">The reason why the text is invalid.</param>
    public static bool TryParse(
        string text, string clusterName, string protocol, [NotNullWhen(true)] out Address? address,
        [NotNullWhen(false)] out string? error)
    {
        var full = text.Contains("://", StringComparison.Ordinal) ? text : $"{protocol}://{clusterName}@{text}";
        if (!Address.TryParse(full, out address)
            || address is not { HasGlobalScope: true, Port: not null, Protocol: Plain or Tls })
            error = $"{Describe(text)} is not the address of a node. "
                + "Use HOST:PORT with its remoting port, or akka.tcp://NAME@HOST:PORT.";
        else
            error = address.Protocol == protocol
                ? null
                : $"'{text}' needs {(protocol == Plain ? "TLS, and this client has no certificate: it "
                + "needs a KvClientOptions.CertificateFile or AuthorityFile"
                : "a connection without TLS, and this client uses TLS")}.";
        if (error is not null) address = null;
        return error is null;
    }

    /// <summary>Parses all contact points. The exception lists every error.</summary>
    /// <exception cref="ArgumentException">The list is empty, or a contact point is invalid.</exception>
    public static List<Address> ParseAll(IEnumerable<string> contactPoints, string clusterName, string protocol)
    {
        var addresses = new List<Address>();
        var mistakes = new List<string>();
        foreach (var text in contactPoints)
        {
            ArgumentNullException.ThrowIfNull(text, nameof(contactPoints));
            if (TryParse(text, clusterName, protocol, out var address, out var error)) addresses.Add(address);
            else mistakes.Add(error);
        }
        if (mistakes.Count == 0 && addresses.Count == 0)
            mistakes.Add("No address was given. Specify the HOST:PORT of at least one node.");
        if (mistakes.Count > 0) throw new ArgumentException(string.Join(' ', mistakes), nameof(contactPoints));
        if (addresses.Select(address => address.System).Distinct().Count() > 1)
            throw new ArgumentException(
                "The addresses have different cluster names. Give those of one cluster.", nameof(contactPoints));
        return addresses;
    }

    /// <summary>A connection string or URL that was given as an address may have a password, and errors are logged.</summary>
    private static string Describe(string text)
    {
        var hasUser = text.Contains('@', StringComparison.Ordinal) && !text.StartsWith("akka.", StringComparison.Ordinal);
        return hasUser || text.Contains('=', StringComparison.Ordinal) ? "A text with options or credentials" : $"'{text}'";
    }
}

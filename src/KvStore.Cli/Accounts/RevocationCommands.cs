using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Accounts;

namespace KvStore.Cli.Accounts;

/// <summary>kv cert revoke|unrevoke|revoked: the cluster's list of certificates that no port accepts.</summary>
internal sealed class RevocationCommands
{
    private const string Route = "/v1/revoked-certificates", ServerUse = "1.3.6.1.5.5.7.3.1";

    private readonly Argument<string?> _file = new("file")
    {
        Description = "the certificate's PEM file. Without it, give --issuer and --serial",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _issuer = new("--issuer") { Description = "its authority, such as CN=KvStore CA" };
    private readonly Option<string?> _serial = new("--serial") { Description = "its serial number, in hexadecimal" };

    public static Command Revoke() => new RevocationCommands().Create(
        "revoke", "Make the running cluster refuse a certificate, and close its connections.", revokes: true);

    public static Command Unrevoke() =>
        new RevocationCommands().Create("unrevoke", "Remove a certificate from the list of revoked ones.", revokes: false);

    public static Command List() => HttpVerb.Create("revoked", "List the revoked certificates.", context =>
        HttpVerb.Show<RevocationsResponse>(context, Route, answer =>
        {
            var table = new TextTable("subject", "issuer", "serial", "revoked");
            foreach (var certificate in answer.Certificates)
                table.AddValues(certificate.Subject, certificate.Issuer, certificate.Serial, certificate.Revoked);
            table.Write(Console.Out);
        }));

    /// <summary>Returns the first certificate of a file. Only its issuers may follow it.</summary>
    private static X509Certificate2 Load(string file)
    {
        var found = new X509Certificate2Collection();
        try
        {
            found.ImportFromPem(File.ReadAllText(file));
        }
        catch (Exception problem)
            when (problem is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw Unreadable(file, problem.Message);
        }
        if (found.Count == 0) throw Unreadable(file, "it has no line -----BEGIN CERTIFICATE-----");
        var issuers = found.Select(certificate => certificate.Issuer).ToHashSet(StringComparer.Ordinal);
        if (found.Skip(1).FirstOrDefault(certificate => !issuers.Contains(certificate.Subject)) is { } further)
            throw new CliException(
                ExitCode.Usage,
                $"{file} has several certificates, such as {found[0].Subject} and {further.Subject}; nothing was changed. "
                + "Run the command with a file for each.");
        return found[0];
    }

    private static CliException Unreadable(string file, string cause) =>
        new(ExitCode.Usage, $"{file} has no readable certificate ({cause}); nothing was changed. Give its .pem file.");

    private static void CheckRevocable(X509Certificate2 certificate)
    {
        if (certificate.Subject == certificate.Issuer)
            throw new CliException(
                ExitCode.Failed,
                $"{certificate.Subject} is self-signed, as an authority's certificate is; nothing was changed. "
                + "To stop trusting an authority, remove it from the nodes' ca files.");
        if (certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority))
            HttpVerb.Remark($"warning: {certificate.Subject} is an authority. Every certificate that it has signed is refused.");
        else if (certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .Any(uses => uses.EnhancedKeyUsages[ServerUse] is not null))
            HttpVerb.Remark(
                $"warning: {certificate.Subject} is a node certificate. "
                + "A node that still uses it is cut off from the others until it has a new one.");
    }

    private Command Create(string verb, string description, bool revokes) =>
        HttpVerb.Create(verb, description, context => Run(context, revokes), _file, _issuer, _serial);

    private Task<int> Run(VerbContext context, bool revokes)
    {
        var file = context.Parsed.GetValue(_file);
        var issuer = context.Parsed.GetValue(_issuer);
        var serial = context.Parsed.GetValue(_serial);
        if (file is null ? issuer is null || serial is null : (issuer ?? serial) is not null)
            throw new CliException(
                ExitCode.Usage, "give a certificate's file, or both --issuer and --serial; nothing was changed.");
        using var certificate = file is null ? null : Load(file);
        if (certificate is not null && revokes) CheckRevocable(certificate);
        var (id, subject) = certificate is null
            ? (new CertificateId(issuer!, serial!), "")
            : (CertificateId.Of(certificate), certificate.Subject);
        var query = $"issuer={Uri.EscapeDataString(id.Issuer)}&serial={Uri.EscapeDataString(id.Serial)}"
            + (revokes && subject.Length > 0 ? $"&subject={Uri.EscapeDataString(subject)}" : "");
        return AccountRequests.Change(
            context, revokes ? HttpMethod.Post : HttpMethod.Delete, $"{Route}?{query}", body: null,
            _ => $"{(revokes ? "revoked" : "no longer revoked")}: certificate {id.Serial} of {id.Issuer}"
                + (subject.Length > 0 ? $" ({subject})" : ""));
    }
}

using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using KvStore.Cli.Accounts;
using KvStore.Cli.Output;

namespace KvStore.Cli.Certificates;

/// <summary>kv cert: creates a cluster's certificate authority, node certificates and client certificates.</summary>
internal static class CertCommand
{
    private const string DefaultFolder = "tls";

    public static Command Create() => new("cert", "Make and revoke certificates for TLS.")
    {
        Authority(), Node(), Client(), RevocationCommands.Revoke(), RevocationCommands.Unrevoke(), RevocationCommands.List(),
    };

    private static Command Authority()
    {
        var name = new Option<string>("--name")
        {
            Description = "the name of the authority in certificates",
            DefaultValueFactory = _ => "KvStore CA",
        };
        var to = Out();
        var json = JsonOption();
        var command = new Command(
            "ca",
            $"Make the cluster's authority, valid for {CertificateAuthority.AuthorityYears} years. Keep its key off the nodes.")
        {
            name, to, json,
        };
        command.SetAction(parsed =>
        {
            using var authority = CertificateAuthority.New(parsed.GetValue(name)!);
            var files = new CertificateFiles(parsed.GetValue(to)!).WriteAuthority(authority);
            Say(authority.Certificate, files, parsed.GetValue(json));
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Node()
    {
        var hosts = new Option<string[]>("--host")
        {
            Description = "a host name, *.DOMAIN or IP address of the node. Can be given several times",
            Required = true,
            AllowMultipleArgumentsPerToken = true,
        };
        hosts.Validators.Add(result =>
        {
            foreach (var host in result.GetValueOrDefault<string[]>() ?? [])
            {
                if (!HostNames.IsValid(host))
                    result.AddError(
                        $"--host must be a host name or an IP address, and '{host}' is neither. "
                        + "A wildcard must be the whole first label, as in '*.example.com'.");
            }
        });
        return Leaf(
            "node",
            $"Make a node certificate, valid for {CertificateAuthority.LeafYears} years. "
            + "Any holder of its key is trusted as a node.",
            hosts);
    }

    private static Command Client() =>
        Leaf(
            "client",
            $"Make a certificate with which a client logs in, valid for {CertificateAuthority.LeafYears} years. "
            + "It is not trusted as a node.",
            null);

    private static Command Leaf(string verb, string description, Option<string[]>? hosts)
    {
        var name = new Option<string>("--name") { Description = "the name in the certificate and of its files", Required = true };
        name.Validators.Add(result =>
        {
            var text = result.GetValueOrDefault<string>() ?? "";
            if (text is "" or "ca" || !text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_')
                || text[0] == '.')
                result.AddError(
                    $"--name may have letters, digits, dots, dashes and underscores, and cannot be ca; '{text}' is invalid.");
        });
        var ca = new Option<string?>("--ca")
        {
            Description = "the directory with the authority's ca.pem and ca.key (default: --out)",
        };
        var to = Out();
        var json = JsonOption();
        var command = new Command(verb, description) { name, ca, to, json };
        if (hosts is not null) command.Add(hosts);
        command.SetAction(parsed =>
        {
            var files = new CertificateFiles(parsed.GetValue(to)!);
            using var authority = new CertificateFiles(parsed.GetValue(ca) ?? parsed.GetValue(to)!).LoadAuthority();
            var names = hosts is null ? [] : parsed.GetValue(hosts)!;
            using var certificate = authority.Issue(parsed.GetValue(name)!, names);
            var written = hosts is null
                ? files.WriteClient(parsed.GetValue(name)!, certificate, authority)
                : files.WriteNode(parsed.GetValue(name)!, certificate, authority);
            Say(certificate, written, parsed.GetValue(json));
            foreach (var host in names.Where(HostNames.IsTooBroad))
                Console.Error.WriteLine(
                    $"warning: the certificate has '{host}', but clients that use OpenSSL ignore a wildcard before a single "
                    + "label. For them, make a certificate that lists each host, or has a longer domain.");
            return ExitCode.Done;
        });
        return command;
    }

    private static Option<string> Out() =>
        new("--out") { Description = "the output directory", DefaultValueFactory = _ => DefaultFolder };

    private static Option<bool> JsonOption() => new("--json") { Description = "print the result as a JSON object" };

    private static void Say(X509Certificate2 certificate, IReadOnlyList<string> files, bool json)
    {
        var until = certificate.NotAfter.ToUniversalTime().ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        if (json) Json.Write(new { schema = 1, subject = certificate.Subject, issuer = certificate.Issuer, until, files });
        else
        {
            foreach (var file in files) Console.WriteLine(file);
            Console.Error.WriteLine(
                $"{certificate.Subject}, signed by {certificate.Issuer}, valid until {until}; only you can read the keys");
        }
    }
}

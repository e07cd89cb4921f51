using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Sources;
using KvStore.Transport.Tls;

namespace KvStore.Cli.Transfer;

/// <summary>The options of the commands that use a Redis server.</summary>
internal sealed class RedisOptions
{
    public const string UrlForm = "redis[s]://[[USER:]PASSWORD@]HOST[:PORT][/DATABASE]";

    private readonly Option<string[]> _map = new("--map")
    {
        Description = "PATTERN=BUCKET: the bucket for a server's keys that match; can be given several times",
    };
    private readonly Option<string?> _authorities = new("--redis-cacert")
    {
        Description = "the PEM file of the authority that has issued a rediss:// server's certificate",
    };
    private readonly Option<string?> _certificate = new("--redis-cert")
    {
        Description = "the PEM file of a client certificate for that server",
    };
    private readonly Option<string?> _key = new("--redis-key") { Description = "the PEM file of that certificate's key" };
    private readonly Option<bool> _acceptRisk = new("--accept-risk")
    {
        Description = "delete the keys that the source lacks, even if it seems to have lost its data",
    };

    public Option[] All => [_map, _authorities, _certificate, _key, _acceptRisk];

    public bool AcceptsLoss(ParseResult parsed) => parsed.GetValue(_acceptRisk);

    /// <summary>An error does not repeat the URL, which may have a password.</summary>
    public RedisAddress AddressOf(ParseResult parsed, string url)
    {
        if (!RedisAddress.TryParse(url, out var address))
            throw BulkOptions.Wrong($"The server must be given as {UrlForm}, with special characters percent-encoded.");
        var authorities = parsed.GetValue(_authorities);
        var certificate = parsed.GetValue(_certificate);
        var key = parsed.GetValue(_key);
        if (address.TlsName is null && (authorities ?? certificate ?? key) is not null)
            throw BulkOptions.Wrong("--redis-cacert, --redis-cert and --redis-key need a URL that begins with rediss://.");
        if (certificate is null && key is not null) throw BulkOptions.Wrong("--redis-key needs --redis-cert.");
        try
        {
            return address with
            {
                Password = address.Password ?? PasswordOfEnvironment(),
                Authorities = authorities is null ? null : ReadAuthorities(authorities),
                ClientCertificate = certificate is null
                    ? null
                    : SystemTls.Usable(X509Certificate2.CreateFromPemFile(certificate, key)),
            };
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw BulkOptions.Wrong($"A certificate for the server cannot be read: {problem.Message.TrimEnd('.')}.");
        }
    }

    public KeyMapping MappingOf(ParseResult parsed, RedisAddress server, KeySelection filter, string? into)
    {
        List<MappingRule> rules = [.. (parsed.GetValue(_map) ?? []).Select(RuleOf)];
        if (into is not null) rules.Add(new MappingRule("*", BulkOptions.BucketOf(into).Value));
        var mapping = new KeyMapping(filter, server.Database, rules);
        return mapping.Conflict() is { } conflict ? throw BulkOptions.Wrong(conflict) : mapping;
    }

    private static string? PasswordOfEnvironment() =>
        Environment.GetEnvironmentVariable("REDISCLI_AUTH") is { Length: > 0 } password ? password : null;

    private static X509Certificate2Collection ReadAuthorities(string path)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(path);
        return authorities.Count > 0 ? authorities : throw new CryptographicException($"{path} has no certificate in PEM format");
    }

    private static MappingRule RuleOf(string text)
    {
        var sign = text.LastIndexOf('=');
        if (sign < 1) throw BulkOptions.Wrong($"--map must be PATTERN=BUCKET, such as 'stock:*=stock', and '{text}' is not.");
        return new MappingRule(BulkOptions.PatternOf(text[..sign]), BulkOptions.BucketOf(text[(sign + 1)..]).Value);
    }
}

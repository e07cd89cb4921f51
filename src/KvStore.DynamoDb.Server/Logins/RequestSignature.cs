using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using KvStore.DynamoDb.Tables.Replies;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server.Logins;

/// <summary>
/// The Authorization header of a request, in AWS Signature Version 4. Any region is accepted.
/// <para>Invariant: a verified signature covers the host, the time, the operation and the body.</para>
/// </summary>
internal readonly struct RequestSignature
{
    public static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(15);

    private const string Algorithm = "AWS4-HMAC-SHA256", TimeFormat = "yyyyMMdd'T'HHmmss'Z'", DateHeader = "X-Amz-Date";

    /// <summary>The last key that was derived from each secret. It takes four HMACs, and changes once a day.</summary>
    private static readonly ConditionalWeakTable<string, SigningKey> SigningKeys = [];

    private readonly HttpRequest _request;
    private readonly ReadOnlyMemory<char> _credential, _signedHeaders, _signature;

    /// <summary>Parses the header, and throws if it is missing or incomplete.</summary>
    public RequestSignature(HttpRequest request)
    {
        _request = request;
        var header = request.Headers.Authorization.ToString();
        if (!header.StartsWith("AWS4-", StringComparison.Ordinal)) throw ProtocolErrors.MissingSignature();
        _credential = Parameter(header, "Credential=");
        _signedHeaders = Parameter(header, "SignedHeaders=");
        _signature = Parameter(header, "Signature=");
        var missing = Requires(_credential, "Credential") + Requires(_signature, "Signature")
            + Requires(_signedHeaders, "SignedHeaders");
        if (!request.Headers.ContainsKey(DateHeader) && request.Headers.Date.Count == 0)
            missing += "Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' header. ";
        if (missing.Length > 0) throw ProtocolErrors.IncompleteSignature($"{missing}Authorization={header}");

        static string Requires(ReadOnlyMemory<char> value, string name) =>
            value.IsEmpty ? $"Authorization header requires '{name}' parameter. " : "";
    }

    /// <summary>The id of the key with which the client claims to sign.</summary>
    public string KeyId
    {
        get
        {
            var end = _credential.Span.IndexOf('/');
            return (end >= 0 ? _credential[..end] : _credential).ToString();
        }
    }

    /// <summary>Checks all that depends neither on the secret nor on the body.</summary>
    public void CheckScope(DateTimeOffset now)
    {
        if (_credential.ToString().Split('/') is not [_, var day, _, var service, "aws4_request"])
            throw ProtocolErrors.IncompleteSignature(
                "Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/term");
        var signedAt = SignedAt();
        var headers = _signedHeaders.ToString().Split(';');
        foreach (var name in (ReadOnlySpan<string>)["host", "x-amz-target"])
        {
            if (!headers.Contains(name))
                throw ProtocolErrors.IncompleteSignature($"'{name}' must be a 'SignedHeader' in the AWS Authorization.");
        }
        var earliest = now - MaxClockSkew;
        var latest = now + MaxClockSkew;
        var minutes = MaxClockSkew.TotalMinutes;
        // The SDKs correct their clocks after these two messages.
        var fault = signedAt < earliest
            ? $"Signature expired: {Text(signedAt)} is now earlier than {Text(earliest)} ({Text(now)} - {minutes} min.)"
            : signedAt > latest
            ? $"Signature not yet current: {Text(signedAt)} is still later than {Text(latest)} ({Text(now)} + {minutes} min.)"
            : service != "dynamodb" ? "Credential should be scoped to correct service: 'dynamodb'."
            : day != Text(signedAt)[..8] ? "Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date."
            : null;
        if (fault is not null) throw ProtocolErrors.InvalidSignature(fault);
    }

    /// <summary>Returns whether the request was signed with a secret. Call <see cref="CheckScope"/> first.</summary>
    public bool IsMadeWith(string secret, ReadOnlySpan<byte> body)
    {
        var scope = _credential.Span[(_credential.Span.IndexOf('/') + 1)..].ToString();
        var signed = $"{Algorithm}\n{Text(SignedAt())}\n{scope}\n{Hash(Encoding.UTF8.GetBytes(CanonicalRequest(body)))}";
        var expected = Encoding.ASCII.GetBytes(Convert.ToHexStringLower(Sign(KeyFor(secret, scope), signed)));
        return CryptographicOperations.FixedTimeEquals(expected, Encoding.ASCII.GetBytes(_signature.ToString()));
    }

    private static byte[] KeyFor(string secret, string scope)
    {
        if (SigningKeys.TryGetValue(secret, out var known) && known.Scope == scope) return known.Bytes;
        var key = scope.Split('/').Aggregate(Encoding.UTF8.GetBytes($"AWS4{secret}"), Sign);
        SigningKeys.AddOrUpdate(secret, new SigningKey(scope, key));
        return key;
    }

    private static ReadOnlyMemory<char> Parameter(string header, string name)
    {
        var start = header.IndexOf(name, StringComparison.Ordinal);
        if (start < 0) return default;
        var rest = header.AsMemory(start + name.Length);
        var end = rest.Span.IndexOfAny(',', ' ');
        return end >= 0 ? rest[..end] : rest;
    }

    private static byte[] Sign(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));

    private static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private static string Text(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private DateTimeOffset SignedAt()
    {
        var text = (_request.Headers.TryGetValue(DateHeader, out var given) ? given : _request.Headers.Date).ToString();
        return DateTimeOffset.TryParseExact(
            text, [TimeFormat, "r"], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : throw ProtocolErrors.IncompleteSignature($"Date must be in ISO-8601 'basic format'. Got '{text}'.");
    }

    private string CanonicalRequest(ReadOnlySpan<byte> body)
    {
        var target = _request.Path.Value == "/" && !_request.QueryString.HasValue ? "/\n" : CanonicalTarget();
        var text = new StringBuilder(capacity: 1024).Append(_request.Method).Append('\n').Append(target).Append('\n');
        // Distinct, so that a long header that is named many times cannot multiply the text.
        foreach (var name in _signedHeaders.ToString().Split(';').Distinct(StringComparer.OrdinalIgnoreCase))
        {
            var values = _request.Headers[name];
            text.Append(name).Append(':');
            for (var i = 0; i < values.Count; i++) text.Append(i > 0 ? "," : "").Append(WithSingleSpaces(values[i] ?? ""));
            text.Append('\n');
        }
        return text.Append('\n').Append(_signedHeaders).Append('\n').Append(Hash(body)).ToString();
    }

    private string CanonicalTarget()
    {
        // The path is encoded twice, and the query once.
        var path = string.Join('/', _request.Path.ToUriComponent().Split('/').Select(Uri.EscapeDataString));
        var query = _request.Query
            .SelectMany(pair => pair.Value, (pair, one) => (Uri.EscapeDataString(pair.Key), Uri.EscapeDataString(one ?? "")))
            .OrderBy(pair => pair.Item1, StringComparer.Ordinal).ThenBy(pair => pair.Item2, StringComparer.Ordinal)
            .Select(pair => $"{pair.Item1}={pair.Item2}");
        return $"{path}\n{string.Join('&', query)}";
    }

    private static string WithSingleSpaces(string value) => value.AsSpan().ContainsAny(' ', '\t')
        ? string.Join(' ', value.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        : value;

    private sealed record SigningKey(string Scope, byte[] Bytes);
}

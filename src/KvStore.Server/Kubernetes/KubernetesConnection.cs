using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using KvStore.Core.Termination;

namespace KvStore.Server.Kubernetes;

/// <summary>
/// Reads objects from the Kubernetes API with the pod's service account. The official client library would add several
/// megabytes to every installation, for five GET requests. Thread-safe.
/// </summary>
/// <param name="server">The address of the API server, or null outside Kubernetes.</param>
/// <param name="account">The folder with the service account's files.</param>
internal sealed class KubernetesConnection(Uri? server, string account)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Uses the variables and files that Kubernetes gives to every pod.</summary>
    public static KubernetesConnection InPod()
    {
        var host = Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST");
        var hasPort = ushort.TryParse(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), out var port);
        var server = string.IsNullOrEmpty(host) || !hasPort ? null : new UriBuilder(Uri.UriSchemeHttps, host, port).Uri;
        return new KubernetesConnection(server, "/var/run/secrets/kubernetes.io/serviceaccount");
    }

    /// <summary>Returns an object, and the time of the API server.</summary>
    /// <param name="path">The object's path. <c>{namespace}</c> stands for the pod's namespace.</param>
    /// <exception cref="KubernetesException">The request has failed.</exception>
    public async Task<(T Value, DateTimeOffset Now)> Get<T>(string path)
    {
        if (server is null) throw new KubernetesException("KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set");
        try
        {
            path = path.Replace("{namespace}", await Read("namespace"), StringComparison.Ordinal);
            // The files are read for each request, because Kubernetes rotates them.
            var token = await Read("token");
            using var client = await NewClient(token);
            using var response = await client.GetAsync(new Uri(server, path));
            var now = response.Headers.Date ?? TimeProvider.System.GetUtcNow();
            if (!response.IsSuccessStatusCode)
                throw new KubernetesException(
                    $"GET {path} returned {(int)response.StatusCode} {response.ReasonPhrase}",
                    FailureOf(response.StatusCode, token, now));
            var value = await response.Content.ReadFromJsonAsync<T>() ?? throw new JsonException("The response is null.");
            return (value, now);
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException or JsonException or IOException
            or UnauthorizedAccessException or CryptographicException)
        {
            throw new KubernetesException($"GET {path} failed: {failure.GetBaseException().Message.TrimEnd('.')}");
        }
    }

    /// <summary>A missing right says nothing, because it may be a mistake in a cluster that goes on running.</summary>
    private static ApiFailure FailureOf(HttpStatusCode status, string token, DateTimeOffset now) => status switch
    {
        HttpStatusCode.NotFound => ApiFailure.NotFound,
        HttpStatusCode.Unauthorized when IsUnexpired(token, now) => ApiFailure.TokenRefused,
        _ => ApiFailure.Unavailable,
    };

    /// <summary>Reads the claim <c>exp</c> of a JSON Web Token (RFC 7519). Any other token may have expired.</summary>
    private static bool IsUnexpired(string token, DateTimeOffset now)
    {
        if (token.Split('.') is not [_, var payload, _] || !Base64Url.IsValid(payload)) return false;
        var claims = JsonSerializer.Deserialize<Claims>(Base64Url.DecodeFromChars(payload), JsonSerializerOptions.Web);
        return claims is not null && (claims.Exp is null || claims.Exp > now.ToUnixTimeSeconds());
    }

    private async Task<HttpClient> NewClient(string token)
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPem(await Read("ca.crt"));
        // A proxy that is configured for backups must not get these requests.
        var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } };
        return new HttpClient(handler)
        {
            Timeout = Timeout,
            DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", token) },
        };
    }

    private async Task<string> Read(string file) => (await File.ReadAllTextAsync(Path.Combine(account, file))).Trim();

    private sealed record Claims(double? Exp);
}

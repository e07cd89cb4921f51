using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.EndToEnd;

/// <summary>
/// Redis, HTTP and .NET clients of one account, at every node of a cluster with TLS. No request is retried by the test, and every
/// result is checked, so one failed request ends the load. Like applications, the clients read the password and the authorities
/// from files when they connect. The Redis and HTTP clients reconnect in each round; the .NET client never does so by itself.
/// </summary>
internal sealed class AccountLoad : IAsyncDisposable
{
    public const string StrongBucket = "ledger";

    private const int RequestsPerRound = 40;

    private readonly RealCluster _cluster;
    private readonly string _account, _passwordFile, _authorityFile;
    private readonly Task[] _loops;
    private readonly int[] _rounds;
    private volatile bool _isEnding;

    public AccountLoad(RealCluster cluster, string account, string passwordFile, string authorityFile)
    {
        (_cluster, _account, _passwordFile, _authorityFile) = (cluster, account, passwordFile, authorityFile);
        Func<int, int, Task>[] clients = [Redis, Redis, Http, Dotnet];
        _rounds = new int[3 * clients.Length];
        _loops = [.. _rounds.Select((_, loop) => Task.Run(() => clients[loop / 3](loop, loop % 3 + 1)))];
    }

    public int Requests => _rounds.Sum() * RequestsPerRound;

    public static X509ChainPolicy TrustIn(string authorityFile)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(authorityFile);
        return policy;
    }

    /// <summary>Waits until every client has begun and finished another round. Throws if a request has failed.</summary>
    public async Task NextRound()
    {
        int[] before = [.. _rounds];
        await Waiting.Until(
            () => Task.FromResult(
                _loops.Any(loop => loop.IsCompleted) || _rounds.Zip(before).All(pair => pair.First >= pair.Second + 2)),
            "every client has finished another round");
        await Task.WhenAll(_loops.Where(loop => loop.IsCompleted));
    }

    public async ValueTask DisposeAsync()
    {
        _isEnding = true;
        await Task.WhenAll(_loops);
    }

    private async Task Rounds(int loop, Func<int, Task> round)
    {
        for (; !_isEnding; _rounds[loop]++) await round(_rounds[loop] * RequestsPerRound / 2);
    }

    private Task Redis(int loop, int node) => Rounds(loop, async first =>
    {
        using var client = await RespClient.Connect(_cluster.RespPort(node), TrustIn(_authorityFile));
        Assert.Equal("OK", (await client.Ask("AUTH", _account, await File.ReadAllTextAsync(_passwordFile))).Text);
        for (var step = first; step < first + RequestsPerRound / 2; step++)
        {
            var key = $"shop:{loop}:{step % 10}";
            Assert.Equal($"{step / 10 + 1}", (await client.Ask("INCR", key)).Text);
            Assert.Equal($"{step / 10 + 1}", (await client.Ask("GET", key)).Text);
        }
    });

    private Task Http(int loop, int node) => Rounds(loop, async first =>
    {
        using var handler = new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = TrustIn(_authorityFile) } };
        using var client = new HttpClient(handler);
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{_account}:{await File.ReadAllTextAsync(_passwordFile)}")));
        for (var step = first; step < first + RequestsPerRound / 2; step++)
        {
            var key = new Uri(
                $"https://127.0.0.1:{_cluster.HttpPort(node)}/v1/buckets/{StrongBucket}/keys/shop:{loop}:{step % 10}");
            using var value = new StringContent($"{step}");
            using var put = await client.PutAsync(key, value);
            Assert.True(put.IsSuccessStatusCode, await put.Content.ReadAsStringAsync());
            Assert.Equal($"{step}", await client.GetStringAsync(key));
        }
    });

    private async Task Dotnet(int loop, int node)
    {
        await using var client = await KvClient.ConnectAsync([_cluster.Contact(node)], new KvClientOptions
        {
            User = _account,
            PasswordFile = _passwordFile,
            AuthorityFile = _authorityFile,
            ConnectTimeout = TimeSpan.FromMinutes(1),
        });
        var strong = client.Strong(BucketName.Create(StrongBucket));
        await Rounds(loop, async first =>
        {
            for (var step = first; step < first + RequestsPerRound / 2; step++)
            {
                var key = $"shop:{loop}:{step % 10}";
                var counted = await client.IncrementAsync(key);
                Assert.True(counted is { IsDone: true } && counted.Value == step / 10 + 1, $"{counted}");
                var set = await strong.CompareAndSetAsync(key, (ulong)step / 10, "value");
                Assert.True(set.IsDone, $"{set}");
            }
        });
    }
}

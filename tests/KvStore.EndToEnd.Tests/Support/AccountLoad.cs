using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.EndToEnd;

/// <summary>
/// Redis, HTTP and .NET clients of one account, at every node of a cluster with TLS. Every result is checked. A lost connection,
/// a refused login, or any error but the <see cref="TransientErrors"/> ends the load. Like applications, the clients read the
/// password and the authorities from files when they connect. The Redis and HTTP clients reconnect in each round.
/// </summary>
internal sealed class AccountLoad : IAsyncDisposable
{
    public const string StrongBucket = "ledger";

    private const int RequestsPerRound = 40, Keys = 10;

    private readonly RealCluster _cluster;
    private readonly string _account, _passwordFile, _authorityFile;
    private readonly LoadLoop _load;
    private readonly int[] _rounds;
    private int _failures;

    public AccountLoad(RealCluster cluster, string account, string passwordFile, string authorityFile)
    {
        _cluster = cluster;
        _account = account;
        _passwordFile = passwordFile;
        _authorityFile = authorityFile;
        Func<LoadTurns, int, Task>[] clients = [Redis, Redis, Http, Dotnet];
        _rounds = new int[3 * clients.Length];
        _load = new LoadLoop(_rounds.Length);
        _load.Start(turns => clients[turns.Client / 3](turns, turns.Client % 3 + 1));
    }

    public int Requests => _rounds.Sum() * RequestsPerRound;

    public int Failures => Volatile.Read(ref _failures);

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

    /// <summary>Waits until every client has begun and finished another round, in which each request has succeeded.</summary>
    public Task NextRound()
    {
        int[] before = [.. _rounds];
        return _load.Until(
            () => _rounds.Zip(before).All(pair => pair.First >= pair.Second + 2), "every client has finished another round");
    }

    public async ValueTask DisposeAsync() => await _load.Stop();

    /// <summary>
    /// Runs rounds, whose steps each write a key for the nth time. A round returns false at a transient error. The client then
    /// continues with new keys, so that an unknown outcome does not weaken the checks.
    /// </summary>
    private async Task Rounds(LoadTurns turns, Func<IEnumerable<(string Key, int Nth)>, Task<bool>> round)
    {
        var generation = 0;
        var first = 0;
        while (await turns.NextAsync())
        {
            var prefix = $"shop:{turns.Client}:{generation}";
            var steps = Enumerable.Range(first, RequestsPerRound / 2).Select(i => ($"{prefix}:{i % Keys}", i / Keys + 1));
            if (await round(steps))
            {
                first += RequestsPerRound / 2;
                _rounds[turns.Client]++;
            }
            else
            {
                generation++;
                first = 0;
                Interlocked.Increment(ref _failures);
            }
        }
    }

    private Task Redis(LoadTurns turns, int node) => Rounds(turns, async steps =>
    {
        using var client = await RespClient.Connect(_cluster.RespPort(node), TrustIn(_authorityFile));
        Assert.Equal("OK", (await client.Ask("AUTH", _account, await File.ReadAllTextAsync(_passwordFile))).Text);
        foreach (var (key, nth) in steps)
        {
            foreach (var command in (string[])["INCR", "GET"])
            {
                var reply = await client.Ask(command, key);
                if (TransientErrors.Includes(reply.Error)) return false;
                Assert.Equal($"{nth}", reply.Text);
            }
        }
        return true;
    });

    private Task Http(LoadTurns turns, int node) => Rounds(turns, async steps =>
    {
        using var handler = new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = TrustIn(_authorityFile) } };
        using var client = new HttpClient(handler) { Timeout = Waiting.HangGuard };
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{_account}:{await File.ReadAllTextAsync(_passwordFile)}")));
        foreach (var (key, nth) in steps)
        {
            var address = new Uri($"https://127.0.0.1:{_cluster.HttpPort(node)}/v1/buckets/{StrongBucket}/keys/{key}");
            using var value = new StringContent($"{nth}");
            using var put = await client.PutAsync(address, value);
            if (TransientErrors.Includes(put.StatusCode)) return false;
            Assert.True(put.IsSuccessStatusCode, await put.Content.ReadAsStringAsync());
            using var read = await client.GetAsync(address);
            if (TransientErrors.Includes(read.StatusCode)) return false;
            Assert.Equal($"{nth}", await read.Content.ReadAsStringAsync());
        }
        return true;
    });

    private async Task Dotnet(LoadTurns turns, int node)
    {
        await using var client = await KvClient.ConnectAsync([_cluster.Contact(node)], new KvClientOptions
        {
            User = _account,
            PasswordFile = _passwordFile,
            AuthorityFile = _authorityFile,
            ConnectTimeout = Waiting.HangGuard,
        });
        var strong = client.Strong(BucketName.Create(StrongBucket));
        await Rounds(turns, async steps =>
        {
            foreach (var (key, nth) in steps)
            {
                var counted = await client.IncrementAsync(key);
                Assert.False(TransientErrors.IsDenial(counted.Problem), counted.Problem);
                if (counted.Status is WriteStatus.NotDone or WriteStatus.Unknown) return false;
                Assert.True(counted.IsDone && counted.Value == nth, $"{counted}");
                var set = await strong.CompareAndSetAsync(key, (ulong)nth - 1, "value");
                Assert.False(TransientErrors.IsDenial(set.Problem), set.Problem);
                if (set.Status is StrongStatus.NotDone or StrongStatus.Unknown) return false;
                Assert.True(set.IsDone, $"{set}");
            }
            return true;
        });
    }
}

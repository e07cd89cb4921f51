using System.Diagnostics;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.Benchmarks.Sweep;

/// <summary>The requests of HTTP, the .NET client and kv in the sweep, on the <see cref="RedisData"/> of one bucket.</summary>
internal sealed class ClientCases(NodeGroup cluster, KvClient client, HttpClient http, string bucket, int size)
{
    private string AnyMember => RedisData.Member(Random.Shared.Next(size));

    private string AnyKey => $"key:{AnyMember}";

    public IEnumerable<SweepCase> All() => [.. OverHttp(), .. OfDotnetClient(), .. OfCommand()];

    private IEnumerable<SweepCase> OverHttp()
    {
        const string Tag = "%7Bs%7D";
        var path = $"buckets/{bucket}";
        yield return Http("GET keys/KEY", RedisCases.Get, HttpMethod.Get, () => $"{path}/keys/{AnyKey}");
        yield return Http("PUT keys/KEY", RedisCases.Set, HttpMethod.Put, () => $"{path}/keys/{AnyKey}");
        yield return Http("GET hashes/KEY", RedisCases.Scan, HttpMethod.Get, () => $"{path}/hashes/{Tag}hash");
        yield return Http("GET objects/KEY", RedisCases.GetField, HttpMethod.Get, () => $"{path}/objects/{Tag}zset");
        yield return Http("GET buckets", RedisCases.Info, HttpMethod.Get, () => "buckets");
    }

    private IEnumerable<SweepCase> OfDotnetClient()
    {
        var hash = client.Hash("{s}hash", BucketName.Create(bucket));
        var typed = client.Bucket<string>(bucket);
        yield return Dotnet("SetAsync", RedisCases.Set, () => typed.SetAsync("typed", RedisData.Value));
        yield return Dotnet("GetAsync", RedisCases.Get, () => typed.GetAsync("typed"));
        yield return Dotnet("UpdateAsync", RedisCases.Set, () => typed.UpdateAsync("typed", _ => AnyMember));
        yield return Dotnet("Hash.GetAsync", RedisCases.GetField, async () => _ = (await hash.GetAsync(AnyMember)).Value);
        yield return Dotnet("ListKeysAsync", RedisCases.AllKeys, ListAllKeys) with { IsLinear = true };

        async Task ListAllKeys()
        {
            await foreach (var key in typed.ListKeysAsync()) GC.KeepAlive(key);
        }
    }

    /// <summary>Only the nodes' time counts. Starting kv costs the same for every command.</summary>
    private IEnumerable<SweepCase> OfCommand()
    {
        yield return Kv("get", RedisCases.Get, () => [AnyKey, "--bucket", bucket]);
        yield return Kv("status", RedisCases.Info, () => []);
    }

    private static SweepCase Dotnet(string name, string baseline, Func<Task> call) =>
        new($".NET {name}", () => call().GetAwaiter().GetResult()) { Baseline = baseline };

    private SweepCase Http(string name, string baseline, HttpMethod method, Func<string> path) => new($"HTTP {name}", () =>
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{cluster[1].Ports.Http}/v1/{path()}");
        if (method == HttpMethod.Put) request.Content = new StringContent(RedisData.Value);
        using var response = http.Send(request);
        if (!response.IsSuccessStatusCode) throw new IOException($"The status is {(int)response.StatusCode}.");
    })
    { Baseline = baseline };

    private SweepCase Kv(string verb, string baseline, Func<string[]> arguments) => new($"kv {verb}", () =>
    {
        string[] line = [cluster[1].Build.Cli, verb, .. arguments(), "--node", $"127.0.0.1:{cluster[1].Ports.Http}"];
        var start = new ProcessStartInfo("dotnet", line) { RedirectStandardOutput = true, RedirectStandardError = true };
        using var kv = Process.Start(start)!;
        var errors = kv.StandardError.ReadToEndAsync();
        kv.StandardOutput.ReadToEnd();
        kv.WaitForExit();
        if (kv.ExitCode != 0) throw new IOException(errors.GetAwaiter().GetResult());
    })
    { Baseline = baseline };
}

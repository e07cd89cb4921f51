using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Text;
using KvStore.Benchmarks.Engine;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Three members of etcd at their default settings, which sync each write and serve linearizable reads, and a load for them. The
/// load calls the gRPC methods Put and Range. Each of its callers is a stream on one connection to a member, as in etcd's client.
/// </summary>
internal sealed class EtcdCluster : IDisposable
{
    private const int Members = 3;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly ChildProcess[] _members;
    private readonly string[] _urls;
    private readonly string _directory;

    /// <param name="program">The path of etcd.</param>
    /// <param name="directory">The folder for the members' data.</param>
    /// <param name="firstPort">The first of six ports.</param>
    public EtcdCluster(string program, string directory, int firstPort)
    {
        string UrlOf(int number) => $"http://{IPAddress.Loopback}:{firstPort + number}";
        var all = string.Join(',', Enumerable.Range(0, Members).Select(i => $"m{i}={UrlOf(Members + i)}"));
        _directory = directory;
        _urls = [.. Enumerable.Range(0, Members).Select(UrlOf)];
        _members =
        [
            .. Enumerable.Range(0, Members).Select(i => new ChildProcess(
                [
                    program, "--name", $"m{i}", "--data-dir", $"{directory}/m{i}", "--initial-cluster", all,
                    "--listen-client-urls", UrlOf(i), "--advertise-client-urls", UrlOf(i),
                    "--listen-peer-urls", UrlOf(Members + i), "--initial-advertise-peer-urls", UrlOf(Members + i),
                ],
                $"{directory}-m{i}.log")),
        ];
    }

    public IReadOnlyList<int> ProcessIds => [.. _members.Select(member => member.Id)];

    /// <summary>Waits for the members, and writes each key once.</summary>
    public void Fill(int keys)
    {
        _members[0].Until(() => Call(0, key: 0, isRead: false), "etcd serves").GetAwaiter().GetResult();
        Run(new LoadLoop(clients: 256), turns => turns.Operation < keys ? ((int)turns.Operation, false) : null, _ => { });
    }

    public LoadResult RunFor(Workload workload, int keys, int seconds, Action<long> onErrors)
    {
        var seed = Stopwatch.GetTimestamp();
        var randoms = Enumerable.Range(1, workload.Connections).Select(i => new BenchRandom((ulong)(seed + i))).ToArray();
        return Run(
            new LoadLoop(workload.Connections) { Seconds = seconds },
            turns => ((int)randoms[turns.Client].Below(keys), randoms[turns.Client].Below(100) < workload.ReadPercent),
            onErrors);
    }

    public void Dispose()
    {
        foreach (var member in _members) member.Dispose();
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>Encodes a request: field 1 is the key, and field 2 the value of a put. Both are shorter than 128 bytes.</summary>
    private static byte[] MessageOf(int key, bool isRead)
    {
        byte[] value = isRead ? [] : [0x12, CommandTemplate.ValueBytes, .. new byte[CommandTemplate.ValueBytes]];
        byte[] message = [0, 0, 0, 0, 0, 0x0A, 12, .. Encoding.ASCII.GetBytes($"key:{key:D8}"), .. value];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), message.Length - 5);
        return message;
    }

    private LoadResult Run(LoadLoop load, Func<LoadTurns, (int Key, bool IsRead)?> next, Action<long> onErrors)
    {
        var latencies = new LatencyHistogram();
        var errors = 0L;
        load.Start(async turns =>
        {
            while (await turns.NextAsync() && next(turns) is var (key, isRead))
            {
                if (!await Call(turns.Client % Members, key, isRead)) Interlocked.Increment(ref errors);
                else lock (latencies) latencies.Add(turns.LatencyNanoseconds);
            }
        });
        load.Completion.GetAwaiter().GetResult();
        if (errors > 0) onErrors(errors);
        return new LoadResult(latencies.Count, load.Clock.Elapsed.TotalSeconds, latencies.Percentile(0.99) / 1e6);
    }

    private async Task<bool> Call(int member, int key, bool isRead)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post, $"{_urls[member]}/etcdserverpb.KV/{(isRead ? "Range" : "Put")}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(MessageOf(key, isRead)) { Headers = { ContentType = new("application/grpc") } },
        };
        try
        {
            using var response = await _http.SendAsync(request);
            return response.TrailingHeaders.TryGetValues("grpc-status", out var status) && status.Single() == "0";
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}

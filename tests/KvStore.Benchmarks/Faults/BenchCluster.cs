using System.Diagnostics;
using System.Net;
using KvStore.Benchmarks.Load;

namespace KvStore.Benchmarks.Faults;

/// <summary>A new cluster. Its nodes are killed when it is disposed, or when this process exits.</summary>
internal sealed class BenchCluster : IDisposable
{
    public const string StrongBucket = "strong";

    private static readonly TimeSpan BucketWithin = TimeSpan.FromSeconds(30);

    private readonly string _app;
    private readonly string _directory;

    public BenchCluster(NodeSetup setup, int size, string parentDirectory, int portOffset)
    {
        (_app, _directory) = (setup.App, Path.Combine(parentDirectory, $"cluster-{portOffset}"));
        Nodes = [.. Enumerable.Range(1, size).Select(n => new BenchNode(n, setup, $"{_directory}/node-{n}", portOffset))];
        AppDomain.CurrentDomain.ProcessExit += KillNodes;
    }

    public IReadOnlyList<BenchNode> Nodes { get; }

    public IReadOnlyList<IPEndPoint> Endpoints => [.. Nodes.Select(node => node.Redis)];

    public int SlowReports => Nodes.Sum(node => node.SlowReports);

    public bool SeesSlowNode => Nodes.Any(node => node.SeesSlowNode);

    /// <summary>Starts the nodes, and creates the strong bucket.</summary>
    public void Start()
    {
        StartNodes();
        CreateBucket();
    }

    public void StartNodes()
    {
        foreach (var node in Nodes) node.Configure(Nodes.Select(member => member.Member));
        foreach (var node in Nodes) node.Start();
        foreach (var node in Nodes) node.WaitUntilReady();
    }

    /// <summary>Tries until every node serves the bucket, because nodes that are ready may not have met yet.</summary>
    public void CreateBucket()
    {
        var (waited, failure) = (Stopwatch.StartNew(), TryCreateBucket());
        while (Nodes.Select(BucketError).OfType<string>().FirstOrDefault() is { } error)
        {
            if (waited.Elapsed > BucketWithin) throw new IOException($"The strong bucket is unavailable: {failure ?? error}");
            Thread.Sleep(200);
            if (failure is not null) failure = TryCreateBucket();
        }
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= KillNodes;
        KillNodes(this, EventArgs.Empty);
        if (Directory.Exists(_directory)) Directory.Delete(_directory, recursive: true);
    }

    private static string? BucketError(BenchNode node)
    {
        using var connection = new RespConnection(node.Redis);
        return connection.Use(StrongBucket).Error ?? connection.Increment("ready"u8).Error;
    }

    /// <summary>Returns the reason for a failure, or null.</summary>
    private string? TryCreateBucket()
    {
        try
        {
            using var http = new HttpClient();
            using var response = http.Send(
                new HttpRequestMessage(HttpMethod.Put, $"http://{Nodes[0].Web}/v1/buckets/{StrongBucket}?policy=strong"));
            return response.IsSuccessStatusCode ? null : new StreamReader(response.Content.ReadAsStream()).ReadToEnd();
        }
        catch (HttpRequestException cause)
        {
            return cause.Message;
        }
    }

    private void KillNodes(object? sender, EventArgs arguments)
    {
        foreach (var node in Nodes) node.Dispose();
    }
}

using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Sites;

/// <summary>
/// An open-loop load without retries, on a bucket of each policy and a table. Each write sets a key of its own to 1, so no later
/// write hides its loss, and a counter shows how often it was applied.
/// </summary>
internal sealed class SiteLoad(World world, SimulatedCluster cluster)
{
    private const string Lww = "lww", Table = "load";

    private static readonly SiteRequestKind[] Kinds = Enum.GetValues<SiteRequestKind>();

    private readonly TableSession _tables = new(world, cluster);
    private readonly List<(string Bucket, RedisConnection Connection)> _idle = [];
    private readonly List<SiteRequest> _ended = [];
    private int _keys;

    public int Operations => _ended.Count;

    /// <summary>Creates the lww bucket and the table. The cluster must have a strong bucket.</summary>
    public async Task Prepare()
    {
        await new RedisCluster(world, cluster).Create(
            new BucketChange.Create(BucketName.Create(Lww), BucketPolicy.LastWriterWins, Quorum.OfMajorities(3, sloppy: true)));
        await _tables.Until(table => table.Create(), table: Table);
        await cluster.Settled();
    }

    /// <summary>Puts about ten items into each partition. Its first request on a table takes the schema to its leader.</summary>
    public async Task FillTable()
    {
        foreach (var numbers in Enumerable.Range(0, 10 * cluster.Ring(0)!.PartitionCount).Chunk(128))
            await Task.WhenAll(numbers.Select(number => PutItem(node: 0, $"filler{number}")));
        await world.Delay(TimeSpan.FromSeconds(1));
    }

    /// <summary>Sends requests until a task ends, to the given nodes or else to all, and waits for their outcomes.</summary>
    public async Task<SiteRequest[]> Run(int perSecond, Task until, int[]? nodes = null)
    {
        var sent = new List<Task<SiteRequest>>();
        for (; !until.IsCompleted; await world.Delay(TimeSpan.FromSeconds(1) / perSecond))
        {
            var (turn, kind) = Math.DivRem(sent.Count, Kinds.Length);
            sent.Add(Send(Kinds[kind], nodes?[turn % nodes.Length] ?? world.Random.Next(cluster.Count)));
        }
        return await Task.WhenAll(sent);
    }

    /// <summary>Sends one request of each kind to each node, all at once.</summary>
    public Task<SiteRequest[]> Probe(IEnumerable<int> nodes) =>
        Task.WhenAll(from node in nodes from kind in Kinds select Send(kind, node));

    /// <summary>Reads every key through a node. An acknowledged write must be applied once, and a refused one never.</summary>
    public async Task<List<string>> Check(int node)
    {
        var ledger = new Ledger("the load");
        var found = new List<string>();
        var violations = new List<string>();
        foreach (var writes in _ended.Where(request => request.IsWrite).Chunk(64)) await Task.WhenAll(writes.Select(Read));
        return violations.Count > 0 ? violations : [.. ledger.Check(found)];

        async Task Read(SiteRequest write)
        {
            var (result, value) = write.Kind == SiteRequestKind.PutItem
                ? await GetItem(node, write.Key, isConsistent: true)
                : await Ask(node, BucketOf(write.Kind), $"GET {write.Key}");
            ledger.Add($"({write})", write.Result, this);
            if (result != RequestResult.Done) violations.Add($"unreadable: ({write}) returns {result} {value}");
            else found.AddRange(Enumerable.Repeat($"({write})", int.TryParse(value, out var times) ? times : 0));
        }
    }

    private static string BucketOf(SiteRequestKind kind) => kind switch
    {
        SiteRequestKind.LwwSet => Lww,
        SiteRequestKind.StrongSet => RedisCluster.Strong,
        _ => RedisCluster.Default,
    };

    private async Task<SiteRequest> Send(SiteRequestKind kind, int node)
    {
        var key = KeyFor(kind);
        var sent = world.Now;
        var (result, reply) = await (kind switch
        {
            SiteRequestKind.PutItem => PutItem(node, key),
            SiteRequestKind.EventualGetItem => GetItem(node, key, isConsistent: false),
            SiteRequestKind.GetFromOneReplica => Ask(node, BucketOf(kind), $"KV.GET {key} R 1"),
            SiteRequestKind.Increment => Ask(node, BucketOf(kind), $"INCR {key}"),
            _ => Ask(node, BucketOf(kind), $"SET {key} 1"),
        });
        _ended.Add(new SiteRequest(kind, key, node, sent) { Ended = world.Now, Result = result, Reply = reply });
        return _ended[^1];
    }

    /// <summary>Half the reads are for the key that was written last, and the others for a missing one.</summary>
    private string KeyFor(SiteRequestKind kind)
    {
        var written = kind switch
        {
            SiteRequestKind.GetFromOneReplica => _ended.FindLast(request => request.Kind == SiteRequestKind.Set),
            SiteRequestKind.EventualGetItem => _ended.FindLast(request => request.Kind == SiteRequestKind.PutItem),
            _ => null,
        };
        return written is not null && world.Random.Chance(0.5) ? written.Key : $"load{++_keys}";
    }

    private async Task<(RequestResult, string)> PutItem(int node, string key) =>
        ((await _tables.Try(table => table.Put($"{TableRequests.Key(key)},'n':{{'N':'1'}}"), Table, node)).Result, "");

    private async Task<(RequestResult, string)> GetItem(int node, string key, bool isConsistent)
    {
        var (result, item) = await _tables.Try(table => table.Get(TableRequests.Key(key), isConsistent), Table, node);
        return (result, TableRequests.Text(item, "n") ?? "");
    }

    /// <summary>A command never waits for another: if no connection is idle, it opens one.</summary>
    private async Task<(RequestResult, string)> Ask(int node, string bucket, string command)
    {
        if (cluster.Listener(node) is not { } listener) return (RequestResult.NotDone, "the node is down");
        var connection = _idle.Find(idle => idle.Bucket == bucket && idle.Connection.Listener == listener).Connection;
        if (connection is not null) _idle.Remove((bucket, connection));
        else if (await (connection = listener.Connect()).Ask($"KV.USE {bucket}") is { Result: not RequestResult.Done } refusal)
            return (RequestResult.NotDone, refusal.Text);
        var reply = await connection.Ask(command);
        if (!connection.IsClosed) _idle.Add((bucket, connection));
        return (reply.Result, reply.Text);
    }
}

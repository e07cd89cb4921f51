using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis;

/// <summary>
/// Bursts of more pipelined increments than a node's links can hold. Each counter must end between its confirmed increments and
/// those that may have run.
/// </summary>
internal sealed class FloodClients(RedisCluster cluster) : IRedisWorkload
{
    private const int Connections = 64, Depth = 128;

    private static readonly string[] Buckets = [RedisCluster.Default, RedisCluster.Strong];

    private readonly Dictionary<(string Bucket, int Key), (int Done, int Unknown)> _counters = [];

    public int Operations { get; private set; }

    /// <summary>Sends one burst, shortly after the faults have begun.</summary>
    public async Task Run(Task until)
    {
        await cluster.Think(1000);
        await Task.WhenAll(Enumerable.Range(0, Connections).Select(client => Send(Buckets[client % 4 / 3])));
    }

    public async Task<IReadOnlyList<string>> Check()
    {
        List<string> violations = [];
        foreach (var ((bucket, key), (done, unknown)) in _counters)
        {
            var reply = await cluster.Ask(bucket, $"INCRBY flood{key} 0");
            if (!Enumerable.Range(done, unknown + 1).Any(count => reply.Text == $"{count}"))
                violations.Add($"flood{key} in {bucket} is {reply} after {done} increments and {unknown} unknown outcomes");
        }
        return violations;
    }

    private async Task Send(string bucket)
    {
        var connection = await cluster.Connect(node: 0, bucket);
        var sent = cluster.World.Now;
        connection.Send(Enumerable.Range(0, Depth).Select(key => $"INCR flood{key}"));
        for (var key = 0; key < Depth; key++, Operations++)
        {
            var result = cluster.ResultOf(await connection.Receive(), sent);
            var (done, unknown) = _counters.GetValueOrDefault((bucket, key));
            _counters[(bucket, key)] =
                (done + (result == RequestResult.Done ? 1 : 0), unknown + (result == RequestResult.Unknown ? 1 : 0));
        }
        connection.Close();
    }
}

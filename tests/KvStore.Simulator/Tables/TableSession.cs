using KvStore.Core.Calls;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.Node;
using KvStore.Node.Tables;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tables;

/// <summary>Sends requests on tables through random nodes. Each process has its own service, and so its own cache.</summary>
internal sealed class TableSession(World world, SimulatedCluster cluster)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<KvNode, ITableService> _services = [];

    /// <summary>Makes one attempt. Any error but throttling and an unknown outcome is thrown.</summary>
    public async Task<(RequestResult Result, T? Reply)> Try<T>(
        Func<TableRequests, Task<T>> request, string table = TableRequests.Things, int? via = null)
    {
        var index = via ?? world.Random.Next(cluster.Count);
        if (cluster.Coordinator(index) is null || cluster.Node(index) is not { } node) return (RequestResult.NotDone, default);
        if (!_services.TryGetValue(node, out var service)) _services[node] = service = node.OpenTables(index % 2 == 0);
        using var observed = RequestObserver.Begin();
        var reply = request(new TableRequests(service, table));
        var until = world.Now + MaxWait;
        // A node that has crashed never replies.
        while (!reply.IsCompleted && world.Now < until && cluster.Node(index) == node)
            await Task.WhenAny(reply, world.Delay(5 * Pause));
        try
        {
            return reply.IsCompleted ? (RequestResult.Done, await reply) : (RequestResult.Unknown, default);
        }
        catch (TableException failure) when (failure.Error.Type is ErrorType.Throttling or ErrorType.InternalServerError)
        {
            return (failure.Error.Type == ErrorType.Throttling ? RequestResult.NotDone : RequestResult.Unknown, default);
        }
    }

    /// <summary>Repeats an idempotent request until it is done, and its reply is as expected.</summary>
    public async Task<T> Until<T>(
        Func<TableRequests, Task<T>> request, Func<T, bool>? isExpected = null, string table = TableRequests.Things)
    {
        for (; ; await world.Delay(Pause))
        {
            try
            {
                if (await Try(request, table) is (RequestResult.Done, var reply) && isExpected?.Invoke(reply!) != false)
                    return reply!;
            }
            catch (TableException failure) when (failure.Error.Type == ErrorType.ResourceInUse)
            {
                // An earlier attempt was done.
                return default!;
            }
        }
    }
}

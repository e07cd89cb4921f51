using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator;

/// <summary>Sends transactions across partitions of the default bucket, through the listeners' request path.</summary>
internal sealed class CrossPartitionSession(World world, SimulatedCluster cluster)
{
    /// <summary>Exceeds the listener's own timeout. A node that has crashed never replies.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(21);

    /// <summary>Returns keys with a prefix that are all in different partitions, in partition order.</summary>
    public static string[] KeysApart(Ring ring, string prefix, int count) =>
    [
        .. Enumerable.Range(0, int.MaxValue).Select(i => $"{prefix}{i}").DistinctBy(key => ring.PartitionOf(KeyOf(key)))
            .Take(count).OrderBy(key => ring.PartitionOf(KeyOf(key))),
    ];

    public static BucketKey KeyOf(string key) => new(BucketName.Default, Key.Of(key));

    /// <summary>Returns the outcome, and one reply for each step if the transaction has run. It is not retried.</summary>
    public async Task<(RequestResult Result, IReadOnlyList<Reply>? Answers)> Send(
        int node, IReadOnlyList<string[]> steps, params WatchedKey[] watched)
    {
        if (cluster.Listener(node)?.Spaces is not { } spaces || !spaces.Bucket(BucketName.Default).TryGet(out var bucket, out _))
            return (RequestResult.NotDone, null);
        var transaction = Transaction.Of(watched, steps.Select(CommandSession.InvocationOf));
        var running = spaces.Together.Run(
            bucket, Transaction.Parse(new Arguments(transaction)), transaction, CancellationToken.None);
        if (await Task.WhenAny(running, world.Delay(MaxWait)) != running) return (RequestResult.Unknown, null);
        return (await running).TryGet(out var reply, out var problem) && reply is Reply.List replies
            ? (RequestResult.Done, replies.Items)
            : (problem?.Code == "UNKNOWN" ? RequestResult.Unknown : RequestResult.NotDone, null);
    }
}

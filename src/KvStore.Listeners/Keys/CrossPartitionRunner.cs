using KvStore.Commands;
using KvStore.Commands.Transactions;
using KvStore.Core.Buckets;
using KvStore.Core.Transactions;

namespace KvStore.Listeners.Keys;

/// <summary>Runs a transaction whose keys are in several partitions, through this node's coordinator. Thread-safe.</summary>
internal sealed class CrossPartitionRunner(KeyValueGateway gateway)
{
    /// <summary>
    /// Whether keys that share a partition by chance need no transaction. In an available bucket, a command with an unknown
    /// outcome can appear later, and a guarantee must not depend on the hashes of the keys.
    /// </summary>
    public static bool RunsOnePartAsCommand(BucketDefinition bucket) => bucket.IsStrong;

    public async Task<Outcome<Reply>> Run(
        SplitTransaction transaction, IEnumerable<TransactionPart> parts, CancellationToken cancelled)
    {
        var result = await new OpenTransaction(gateway).Run(parts, cancelled);
        return result.Replies is { } replies ? transaction.Gather(replies) : result.ToFailure();
    }
}

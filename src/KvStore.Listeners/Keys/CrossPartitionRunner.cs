using KvStore.Commands;
using KvStore.Commands.Transactions;
using KvStore.Core.Transactions;

namespace KvStore.Listeners.Keys;

/// <summary>Runs a transaction whose keys are in several partitions, through this node's coordinator. Thread-safe.</summary>
internal sealed class CrossPartitionRunner(KeyValueGateway gateway)
{
    public async Task<Outcome<Reply>> Run(
        SplitTransaction transaction, IEnumerable<TransactionPart> parts, int decider, CancellationToken cancelled)
    {
        var result = await new OpenTransaction(gateway).Run(parts, decider, cancelled);
        return result.Replies is { } replies ? transaction.Gather(replies) : result.ToFailure();
    }
}

using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Server.Commands;

/// <summary>Moves or copies a key to another bucket in one transaction. Thread-safe.</summary>
internal sealed class KeyMover(KeyValueGateway gateway)
{
    /// <summary>The pause after a conflict, which may be with a ring that has not reached all nodes.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(10);

    public async Task<Outcome<Reply>> Run(KeyTransfer transfer, BucketKey source, BucketKey destination)
    {
        for (var began = gateway.Time.GetTimestamp(); ; await gateway.Time.Delay(RetryAfter))
        {
            var result = await Attempt(transfer, source, destination);
            if (result.Replies is not null) return Reply.One;
            if (!result.IsConflict || gateway.Time.GetElapsedTime(began) >= gateway.MaxBudget) return result.ToFailure();
        }
    }

    private static TransactionPart PartOf(BucketKey key, Invocation commands) => new(key, InvocationCodec.Encode(commands));

    private async Task<PartReplies> Attempt(KeyTransfer transfer, BucketKey source, BucketKey destination)
    {
        var transaction = new OpenTransaction(gateway);
        try
        {
            var held = await transaction.Hold(
                [PartOf(source, transfer.SourcePart), PartOf(destination, transfer.CheckPart)], isContended: false);
            if (held.Replies is null) return held;
            var found = held.Replies[0].Items[0];
            var exists = held.Replies[1].Items[0];
            if (found is Reply.Nothing || (exists != Reply.Zero && !transfer.Replaces)) return PartReplies.Failed(Reply.Zero);
            return found is Reply.Bytes content
                ? await transaction.Commit([PartOf(destination, transfer.WritePart(content.Value))], [])
                : PartReplies.Failed(found);
        }
        finally
        {
            transaction.Abort();
        }
    }
}

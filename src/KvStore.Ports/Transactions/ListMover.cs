using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Transactions;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Transactions;

/// <summary>Moves an element between lists that are not colocated. Only that element crosses partitions. Thread-safe.</summary>
internal sealed class ListMover(KeyValueGateway gateway, Func<Ring> ring, MoveLanes lanes)
{
    private static readonly PartReplies Conflict = new() { IsConflict = true };

    /// <summary>Reads the element first, so that an empty source costs no write, and both parts are prepared at once.</summary>
    public async Task<Outcome<Reply>> Move(BucketDefinition bucket, ListMove move)
    {
        var source = KeyOf(bucket, move.Source);
        var destination = KeyOf(bucket, move.Destination);
        if (ring().PartitionOf(source) == ring().PartitionOf(destination))
        {
            if (!CrossPartitionRunner.RunsOnePartAsCommand(bucket)) return await lanes.Run(source, move.Whole);
            var outcome = await RunAt(source, Transaction.Of([], [move.Whole]), isRead: false);
            return outcome.TryGet(out var reply, out _) && reply is Reply.List { Items: [var only] } ? only : outcome;
        }

        for (var began = gateway.Time.GetTimestamp(); gateway.Time.GetElapsedTime(began) < gateway.MaxBudget;)
        {
            var peeked = await RunAt(source, move.Peek, isRead: true);
            if (!peeked.TryGet(out var found, out _) || found is not Reply.Bytes expected) return peeked;
            var (result, element) = await PopAndPush(source, destination, move, expected);
            if (!result.IsConflict) return result.Replies is null ? result.ToFailure() : element;
        }

        return Conflict.ToFailure();
    }

    private static BucketKey KeyOf(BucketDefinition bucket, ReadOnlyMemory<byte> name) => new(bucket.Name, Key.Create(name));

    private static TransactionPart PartOf(BucketKey key, Invocation commands) => new(key, InvocationCodec.Encode(commands));

    private async Task<Outcome<Reply>> RunAt(BucketKey key, Invocation invocation, bool isRead) =>
        Problems.OfCommand(await gateway.Run(key, invocation, CancellationToken.None), isRead);

    /// <summary>If another client has taken the expected element, the move keeps its turn, and prepares the push again.</summary>
    private async Task<(PartReplies Result, Reply.Bytes Element)> PopAndPush(
        BucketKey source, BucketKey destination, ListMove move, Reply.Bytes expected)
    {
        var transaction = new OpenTransaction(gateway);
        try
        {
            var held = await transaction.Hold(
                [PartOf(source, move.PopPart), PartOf(destination, move.PushPart(expected.Value))], isContended: false);
            if (held.Replies is null) return (held, expected);
            var popped = held.Replies[0].Items[0];
            if (popped is not Reply.Bytes element) return (PartReplies.Failed(popped), expected);
            if (!element.Value.Span.SequenceEqual(expected.Value.Span))
                held = await transaction.Hold([PartOf(destination, move.PushPart(element.Value))]);
            if (held.Replies is null) return (held, element);
            if (held.Replies[^1].Items[0] is Reply.Error refusal) return (PartReplies.Failed(refusal), element);
            return (await transaction.Commit([], []), element);
        }
        finally
        {
            transaction.Abort();
        }
    }
}

using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Transactions;

/// <summary>Runs a transaction whose keys are in several partitions, through this node's coordinator. Thread-safe.</summary>
internal sealed class CrossPartitionRunner(KeyValueGateway gateway)
{
    /// <inheritdoc cref="CommandOrigin.IsInspection"/>
    public bool IsInspection { get; init; }

    /// <inheritdoc cref="CommandOrigin.TryPlace"/>
    public Func<bool>? TryPlace { get; init; }

    /// <summary>
    /// Whether keys that share a partition by chance need no transaction. In an available bucket, a command with an unknown
    /// outcome can appear later, and a guarantee must not depend on the hashes of the keys.
    /// </summary>
    public static bool RunsOnePartAsCommand(BucketDefinition bucket) => bucket.IsStrong;

    public static List<TransactionPart> PartsOf(BucketDefinition bucket, SplitTransaction transaction) =>
    [
        .. transaction.Parts.Select(part =>
            new TransactionPart(new BucketKey(bucket.Name, Key.Create(part.Key)), InvocationCodec.Encode(part.Transaction))),
    ];

    public async Task<Outcome<Reply>> Run(BucketDefinition bucket, SplitTransaction transaction, CancellationToken cancelled)
    {
        // A part may declare more keys than a command.
        var hasManyKeys = transaction.KeyCount > BatchLimits.MaxKeys;
        if (transaction.PartCount == 1 && RunsOnePartAsCommand(bucket) && !hasManyKeys)
        {
            var (key, commands) = transaction.Parts.Single();
            var answer = await gateway.Run(new BucketKey(bucket.Name, Key.Create(key)), commands, cancelled);
            var outcome = Problems.OfCommand(answer, onlyReads: false);
            return outcome.TryGet(out var reply, out _) && reply is Reply.List only ? transaction.Gather([only]) : outcome;
        }

        var open = new OpenTransaction(gateway)
        {
            IsInspection = IsInspection,
            HasScript = transaction.HasScript,
            TryPlace = TryPlace,
        };
        if (hasManyKeys) open.ExtendTimeout();
        var result = await open.Run(PartsOf(bucket, transaction), cancelled);
        return result.Replies is { } replies ? transaction.Gather(replies) : result.ToFailure();
    }
}

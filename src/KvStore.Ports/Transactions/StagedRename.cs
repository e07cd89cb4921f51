using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Renames a large collection to a key that is not colocated with it. The members are copied in pieces to one of the
/// <see cref="StagingKeys"/> in the destination's partition. One transaction then deletes the source, if it is unchanged, and
/// renames the copy. One owner; not thread-safe.
/// <para>Invariant: only that transaction changes a key that clients see, so everything before it may be repeated.</para>
/// </summary>
/// <param name="gateway">The node.</param>
/// <param name="ring">Any ring, because the partition of a key never changes.</param>
/// <param name="bucket">The bucket of both keys.</param>
/// <param name="rename">The RENAME or RENAMENX.</param>
internal sealed class StagedRename(KeyValueGateway gateway, Ring ring, BucketDefinition bucket, Invocation rename)
{
    public const int MaxAttempts = 3;

    public static readonly Problem Interrupted = new(
        "TRYAGAIN",
        $"other commands or failures have interrupted the copying of the collection {MaxAttempts} times; nothing was changed. "
        + "Try again, or give both keys the same {tag}.");

    private readonly Key _source = Key.Create(rename.Arguments[0]);
    private readonly Key _destination = Key.Create(rename.Arguments[1]);

    /// <summary>Whether other commands on the source wait until the rename has ended.</summary>
    public bool ReservesSource { get; init; }

    /// <summary>Returns null after a conflict, which has changed nothing.</summary>
    public async Task<Outcome<Reply>?> Run(CancellationToken cancelled)
    {
        // The leader allows the last step to write such keys, so it would not refuse this destination.
        if (StagingKeys.Contains(_destination.Span)) return ReceivedCommand.StagingName;
        if (PartitionOf(_source) == PartitionOf(_destination))
        {
            var whole = await new OpenTransaction(gateway).Run([PartOf(_source, [], rename)], cancelled);
            return whole.Replies is [var replies] ? replies.Items[0] : FailureOf(whole);
        }

        var id = gateway.NextRequest();
        var staging = Enumerable.Range(0, int.MaxValue).Select(number => StagingKeys.Of(id, number))
            .First(name => PartitionOf(name) == PartitionOf(_destination));
        var transaction = new OpenTransaction(gateway);
        try
        {
            CollectionPiece? first = null;
            var staged = 0L;
            for (var rank = 0L; first is null || rank < first.Total;)
            {
                var read = CollectionPiece.Read(_source.Memory, rank);
                var found = await Read(read, ReservesSource ? transaction : null, cancelled);
                if (found is not { } outcome) return null;
                if (!outcome.TryGet(out var reply, out var unread)) return unread;
                if (reply is Reply.Error error) return error;
                var piece = CollectionPiece.In(reply);
                first ??= piece;
                if (piece is null || piece.Mark != first!.Mark) return null;
                rank += piece.Length;
                if (piece.Count == 0) continue;

                var answer = await gateway.Run(new BucketKey(bucket.Name, staging), piece.Write(staging, staged), cancelled);
                if (!Problems.OfCommand(answer, onlyReads: false).TryGet(out var written, out var problem))
                    return problem.Code == "UNKNOWN" ? default(Outcome<Reply>?) : problem;
                if (written != Reply.One) return written is Reply.Error ? written : default(Outcome<Reply>?);
                staged += piece.Count;
            }
            return await Swap(transaction, first, staging, staged);
        }
        finally
        {
            transaction.Abort();

            // If this fails, the key expires.
            _ = gateway.Run(new BucketKey(bucket.Name, staging), new Invocation("DEL", [staging.Memory]), CancellationToken.None);
        }
    }

    /// <summary>Reads the source. As a part, the read renews the reservation, which would end after a few seconds.</summary>
    private async Task<Outcome<Reply>?> Read(Invocation read, OpenTransaction? reserving, CancellationToken cancelled)
    {
        if (reserving is null)
            return Problems.OfCommand(await gateway.Run(new BucketKey(bucket.Name, _source), read, cancelled), onlyReads: true);
        var held = await reserving.Hold([PartOf(_source, [], read)]);
        return held.Replies is [var replies] ? replies.Items[0] : FailureOf(held);
    }

    private async Task<Outcome<Reply>?> Swap(OpenTransaction transaction, CollectionPiece source, Key staging, long staged)
    {
        var watched = new WatchedKey(_source.Memory, source.Mark, Exists: true);
        var leaving = PartOf(_source, [watched], PatchKey.Deletion(_source.Memory, "rename_from"u8));
        var last = new Invocation(rename.Name, [staging.Memory, _destination.Memory]);
        var arriving = PartOf(_destination, [], source.Complete(staging, staged), last);
        var isSourceFirst = PartitionOf(_source).Value < PartitionOf(_destination).Value;
        var held = await transaction.Hold(isSourceFirst ? [leaving, arriving] : [arriving, leaving]);
        if (held.Replies is null) return held.Rejection == Reply.None ? null : FailureOf(held);
        if (held.Replies[isSourceFirst ? 1 : 0].Items is not [var complete, var renamed] || complete != Reply.One) return null;
        if (renamed is Reply.Error) return null;
        if (renamed == Reply.Zero) return renamed;
        var committed = await transaction.Commit([], []);
        return committed.Replies is null ? FailureOf(committed) : renamed;
    }

    private static Outcome<Reply>? FailureOf(PartReplies failed) =>
        failed.IsConflict ? default(Outcome<Reply>?) : failed.ToFailure();

    private PartitionId PartitionOf(Key key) => ring.PartitionOf(bucket.TokenOf(key));

    private TransactionPart PartOf(Key key, WatchedKey[] watched, params Invocation[] commands) =>
        new(new BucketKey(bucket.Name, key), InvocationCodec.Encode(Transaction.Of(watched, commands)));
}

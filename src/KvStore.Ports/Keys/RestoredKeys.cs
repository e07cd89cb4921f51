using System.Collections.Concurrent;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.SortedRows;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

#pragma warning disable RS0030 // Parallel only limits the requests in flight.

/// <summary>
/// Sends keys from a backup to their leaders: one batch per partition. Thread-safe.
/// </summary>
internal sealed class RestoredKeys(KeySpaces spaces)
{
    private const int SideBySide = 32;

    /// <summary>
    /// Returns the keys' outcomes, unordered. After a problem, some keys may be written, and the batch can be retried.
    /// </summary>
    public async Task<Outcome<RestoreOutcome[]>> Write(BucketName name, RestoreBatch batch, CancellationToken cancelled)
    {
        var ring = spaces.Ring;
        if (!spaces.Bucket(name).TryGet(out var bucket, out var problem)) return problem;
        if (batch.ProblemIn(bucket, RestoreBatch.MaxValueBytes) is { } wrong)
            return Problem.Wrong($"{wrong} Nothing was changed.");
        if (!batch.Keys.All(key => InternalRecords.MayRestore(name, key)))
            return Problem.Wrong(
                $"Bucket '{name}' is reserved for the store, and the batch has a key that the store would not write. "
                + "Nothing was changed. Use the kv restore of the node's release.");
        var asked = batch.Keys.Length;
        batch = InternalRecords.WithDigest(name, batch);
        var parts = batch.Keys.GroupBy(key => ring.PartitionOf(bucket.TokenOf(key.Key)))
            .Select(keys => batch with { Keys = [.. keys] });
        var outcomes = new ConcurrentQueue<RestoreOutcome>();
        await Parallel.ForEachAsync(
            parts, new ParallelOptions { MaxDegreeOfParallelism = SideBySide, CancellationToken = cancelled },
            async (part, token) =>
            {
                if (problem is null && await Send(bucket, part, outcomes, token) is { } failed) problem = failed;
            });
        if (problem is null) return outcomes.Take(asked).ToArray();
        // The refusal of one part says nothing about the others.
        return problem.Code == "TRYAGAIN" ? Unknown(problem.Cause) : problem;
    }

    /// <summary>Writes sorted rows. After a problem, they may be written, and can be sent again.</summary>
    public async Task<Problem?> Write(WriteRows rows, CancellationToken cancelled)
    {
        var reply = await spaces.Gateway.Restore(rows, cancelled);
        return reply is ClientProtocol.CommandDone { Result: RequestResult.Done } ? null : ProblemOf(reply);
    }

    private async Task<Problem?> Send(
        BucketDefinition bucket, RestoreBatch part, ConcurrentQueue<RestoreOutcome> outcomes, CancellationToken cancelled)
    {
        switch (await spaces.Gateway.Restore(bucket.Name, part, cancelled))
        {
            case ClientProtocol.CommandDone { Result: RequestResult.Done } done when done.Answer.Length == part.Keys.Length:
                foreach (var outcome in done.Answer.Span) outcomes.Enqueue((RestoreOutcome)outcome);
                return null;
            // The keys' current values exceed the read limit of one batch.
            case ClientProtocol.CommandDone { Failure: CommandFailure.OverBudget } when part.Keys.Length > 1:
                var half = part.Keys.Length / 2;
                return await Send(bucket, part with { Keys = part.Keys[..half] }, outcomes, cancelled)
                    ?? await Send(bucket, part with { Keys = part.Keys[half..] }, outcomes, cancelled);
            case var reply:
                return ProblemOf(reply);
        }
    }

    private static Problem ProblemOf(IWireMessage? reply) => reply switch
    {
        ClientProtocol.BadRequest bad => Problems.OfRefusal(bad),
        ClientProtocol.CommandDone { Result: not RequestResult.Done } failed => Unknown(Problems.Why(failed.Failure)),
        _ => Unknown("a node is busy, or did not answer in time"),
    };

    private static Problem Unknown(string why) =>
        new("UNKNOWN", $"{why}; some keys of the batch may be written, and it can be sent again");
}

using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Redis.Commands;
using KvStore.Storage;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;
using KvStore.Wire;

namespace KvStore.Transfer.Following;

/// <summary>
/// Sends the states of the queued keys to the cluster, in rounds.
/// <para>Invariants: (1) a key stays queued until the cluster has acknowledged a state that includes the change; (2) a key has
/// one write in flight; (3) the cluster gets only states that the shadow copy has on disk.</para>
/// </summary>
internal sealed class ChangeSender(Shadow shadow, FollowTarget target, Func<SourceKey, int?> ownerOf, Outages outages)
{
    private const int PatchesAtOnce = 64;

    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(10), FailurePause = TimeSpan.FromMilliseconds(500);

    private long _sent;

    /// <summary>The number of states that the cluster has acknowledged.</summary>
    public long Sent => Volatile.Read(ref _sent);

    /// <summary>Runs until it is canceled, or the cluster refuses a write for good.</summary>
    public async Task Run(CancellationToken cancelled)
    {
        while (true)
        {
            while (shadow.Changes.IsEmpty) await Task.Delay(IdlePause, cancelled);
            var isSent = await TrySendRound(cancelled);
            if (isSent) outages.End(this);
            else await Task.Delay(FailurePause, cancelled);
        }
    }

    private async Task<bool> TrySendRound(CancellationToken cancelled)
    {
        var round = shadow.Changes.Read(out var snapshot);
        using (snapshot)
        {
            // After a power failure, the cluster could otherwise keep a key of which the shadow copy has no trace.
            shadow.Store.Sync();
            var ring = await target.Ring();
            var shards = shadow.Shards;
            var updates = round.Keys.Select(
                changed => UpdateOf(changed, target.BucketOf(ring, changed.Key), CopiesOf(changed.Key, shards, snapshot)));
            if (!await TryWrite(updates, ring, cancelled)) return false;
        }
        shadow.Changes.Remove(round);
        Interlocked.Add(ref _sent, round.Keys.Count);
        return true;
    }

    private async Task<bool> TryWrite(IEnumerable<Update> updates, Ring ring, CancellationToken cancelled)
    {
        var writer = new StateWriter(target.Client, ring, new RetryPolicy(target.Timeout, cancelled), OnFailure, cancelled);
        var groups = updates.Batches(
            static update => BatchSize.OfOne(update.State.Value.Bytes.Length), new BatchSize(Bytes: ImportBatches.GroupBytes));
        foreach (var group in groups)
        {
            try
            {
                await Write(writer, group, cancelled);
            }
            catch (TransferAbortedException problem) when (!DenialText.IsDenial(problem.Message))
            {
                outages.Report(this, problem.Message);
                return false;
            }
        }
        return true;
    }

    private static Task Write(StateWriter writer, List<Update> updates, CancellationToken cancelled)
    {
        var replacing = writer.Replace([.. updates.Where(static one => one.Names is null).Select(static one => one.State)]);
        var patching = Parallel.ForEachAsync(
            updates.Where(static one => one.Names is not null),
            new ParallelOptions { MaxDegreeOfParallelism = PatchesAtOnce, CancellationToken = cancelled },
            async (update, _) =>
            {
                var isPatched = await writer.TryPatch(update.State, update.Names!);
                if (!isPatched) await writer.Replace([update.State]);
            });
        return Task.WhenAll(replacing, patching);
    }

    private List<(int Shard, KeyValue Value)> CopiesOf(SourceKey key, IEnumerable<ShardState> shards, StoreSnapshot snapshot) =>
    [
        .. from shard in shards
        let value = new ShadowDatabase(shadow.Store, shard.Number, key.Database, snapshot).Read(key.Name).Value
        where value.Exists
        select (shard.Number, value),
    ];

    /// <summary>While its slot moves, two shards can have a key. It is deleted only if none has it.</summary>
    private Update UpdateOf(ChangedKey changed, BucketDefinition bucket, List<(int Shard, KeyValue Value)> copies)
    {
        var key = changed.Key;
        var value = copies.Count > 1 ? copies.MaxBy(copy => copy.Shard == ownerOf(key)).Value : copies.FirstOrDefault().Value;
        var isPatch = copies is [var only] && only.Shard == changed.Shard && value.Members is { Cells.IsLarge: true };
        return new Update(new WantedState(bucket, Key.Create(key.Name), value), isPatch ? changed.Names : null);
    }

    private void OnFailure(FailedWrite write)
    {
        var keys = write.Keys.Select(key => new ChangedKey(target.Mapping.SourceOf(write.Bucket, key)!.Value));
        shadow.Doubts.Append(keys, new WriteBatch());
        outages.Report(this, $"A write to KvStore has failed: {write.Problem.Split(". ")[0]}");
    }

    /// <param name="State">The key's state.</param>
    /// <param name="Names">The members to send, or null for the whole key.</param>
    private sealed record Update(WantedState State, HashSet<ReadOnlyMemory<byte>>? Names);
}

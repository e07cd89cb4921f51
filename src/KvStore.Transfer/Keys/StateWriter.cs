using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Copies;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Keys;

/// <summary>The value that a key is to have; none to delete it.</summary>
internal sealed record WantedState(BucketDefinition Bucket, Key Key, KeyValue Value);

/// <summary>A write that has failed, and may nevertheless take effect later.</summary>
internal sealed record FailedWrite(BucketName Bucket, IReadOnlyList<Key> Keys, string Problem);

/// <summary>
/// Gives keys a state, whatever they hold. Every write can therefore be repeated. It needs the role admin. Thread-safe, but a key
/// must be in only one call at a time.
/// </summary>
internal sealed class StateWriter(
    KvClient client, Ring ring, RetryPolicy retries, Action<FailedWrite> onFailure, CancellationToken cancelled)
{
    /// <summary>A hash is lost while its parts are written if all fields of the first ones expire.</summary>
    private const int MaxAttempts = 5;

    private const int LargeKeysAtOnce = 8, DeletesAtOnce = 128;

    private readonly ClusterWriter _cluster =
        new(client, retries, session: 0, keepsExisting: false, isAdmin: true, cancelled) { Buckets = ring.Buckets };

    public static long BytesOf(KeyValue value) => value.Members?.Bytes ?? value.Bytes.Length;

    public async Task Replace(IReadOnlyList<WantedState> states)
    {
        var now = client.WallMilliseconds;
        var living = states.Where(state => state.Value.At(now).Exists)
            .ToLookup(static state => BytesOf(state.Value) <= ImportBatches.MaxKeyBytes);
        var small = living[true].Select(state => (state.Bucket, PartsOf(state, now).Single()));
        await Task.WhenAll(
            new ImportBatches(ring, WriteBatch).Write(small), ForEach(living[false], LargeKeysAtOnce, WriteLarge));

        // A node skips a value that has expired on its way, which would leave the key's earlier value.
        var later = client.WallMilliseconds;
        await ForEach(states.Where(state => !state.Value.At(later).Exists), DeletesAtOnce, Delete);
    }

    /// <summary>Writes a collection's expiry and some of its members, and removes those of them that it lacks.</summary>
    /// <returns>False if the key must be replaced, for example because it has expired in the cluster.</returns>
    public async Task<bool> TryPatch(WantedState state, IEnumerable<ReadOnlyMemory<byte>> names)
    {
        var (bucket, key, value) = state;

        // The collection would be deleted if the removals left it empty.
        var parts = names.Order(BytesComparer.Order)
            .Select(name => (Name: name, Member: value.Members!.Find(name.Span)))
            .OrderBy(static edit => edit.Member is null)
            .Batches(
                static edit => BatchSize.OfOne(Cell.Overhead + edit.Name.Length + (edit.Member?.Value.Length ?? 0)),
                new BatchSize(Bytes: RestoredPart.UsualBytes));
        foreach (var part in parts.DefaultIfEmpty([]))
        {
            var patch = PatchKey.OfEdits(key.Memory, value, part);
            var result = await client.Invoke(new BucketKey(bucket.Name, key), patch, cancelled);
            if (result.Status == ObjectStatus.Unknown) onFailure(new FailedWrite(bucket.Name, [key], result.Problem));
            if (!result.IsDone || result.Value != Reply.Ok) return false;
        }
        return true;
    }

    private Task ForEach(IEnumerable<WantedState> states, int atOnce, Func<WantedState, Task> write) => Parallel.ForEachAsync(
        states, new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancelled },
        async (state, _) => await write(state));

    private IEnumerable<RestoredKey> PartsOf(WantedState state, long now)
    {
        var (bucket, key, value) = state;
        var whole = new RestoredKey(key, [new RestoredValue(value.Bytes, value.ExpiresAt)], _cluster.VersionIn(bucket, now));
        if (value.Members is not { } members) return [whole];

        // Parts with the source of the stored collection would be added to it.
        var source = (ulong)Random.Shared.NextInt64();
        var cells = members.Cells.All(value.Type).Where(cell => !cell.ToMember().IsExpiredAt(now));
        return RestoredPart.Split(whole, value.Type, source, savedMark: default, cells);
    }

    private async Task WriteBatch(BucketName bucket, RestoreBatch batch)
    {
        var (outcome, problem) = await client.Restore(bucket, batch, cancelled);
        if (outcome is not null) return;
        onFailure(new FailedWrite(bucket, [.. batch.Keys.Select(static key => key.Key)], problem));
        await _cluster.WriteBatch(bucket, batch);
    }

    private async Task WriteLarge(WantedState state)
    {
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            var now = client.WallMilliseconds;
            if (state.Value.IsPast(now) || await TryWriteParts(state, now)) return;
        }
        throw new TransferAbortedException($"The key {state.Key} keeps changing in the cluster. Stop the clients that write it.");
    }

    private async Task<bool> TryWriteParts(WantedState state, long now)
    {
        foreach (var part in PartsOf(state, now))
        {
            var (outcome, _) = await retries.Until(
                () => client.Restore(state.Bucket.Name, new RestoreBatch([part], Replaces: true), cancelled),
                result => Reported(state, result.Fate is null ? result.Problem : ""));
            if (outcome is RestoreOutcome.Kept or RestoreOutcome.Gone) return false;
        }
        return true;
    }

    private Task Delete(WantedState state) => retries.Until(
        () => client.Invoke(new BucketKey(state.Bucket.Name, state.Key), new Invocation("DEL", [state.Key.Memory]), cancelled),
        result => Reported(state, result.Problem));

    private string Reported(WantedState state, string problem)
    {
        if (problem.Length > 0) onFailure(new FailedWrite(state.Bucket.Name, [state.Key], problem));
        return problem;
    }
}

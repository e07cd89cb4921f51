using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>Reports the changes that a leader has acknowledged, for each kind of write. Called before the reply.</summary>
internal static class LeaderReports
{
    /// <summary>Reports a plain write.</summary>
    public static void OnWrite(
        this NodeAnnouncements announcements, ClientProtocol.Put put, in PutOutcome outcome, BucketDefinition bucket,
        PreferenceList preferenceList)
    {
        if (outcome is not { Result: RequestResult.Done, State: { } state }) return;
        announcements.Events.OnWritten(put.Key, isDelete: put.Value is null, expires: put.ExpiresAt != 0);
        if (!announcements.IsInUse) return;
        // A delete with a context may leave siblings.
        var exists = state.Siblings.ToArray().Any(static sibling => !sibling.IsTombstone && !sibling.IsTotal);
        announcements.OnAcknowledged(
            put.Key, exists, ReachesAllReads(outcome, bucket, preferenceList) ? state.Hash : 0, put.Request);
    }

    /// <summary>Reports a batch of commands, with one announcement for each key.</summary>
    public static void OnBatch(
        this NodeAnnouncements announcements, CommandBatch batch, in PutOutcome outcome, PreferenceList preferenceList)
    {
        if (outcome.Result != RequestResult.Done) return;
        foreach (var written in batch.Keys)
        {
            // An import raises the same events whether it sends batches or plain writes.
            if (written is { IsChanged: true, Content.Restored: { Part: null } })
                announcements.Events.OnWritten(written.Name, isDelete: false, expires: written.Content.ExpiresAt != 0);
        }
        if (!announcements.IsInUse) return;
        var authors = AuthorsOf(batch);
        var isFinal = ReachesAllReads(outcome, batch.Bucket, preferenceList);
        var next = 0;
        for (var index = 0; index < batch.Keys.Length && next < batch.States.Length; index++)
        {
            // The states are in the order of the keys.
            if (batch.Keys[index] is var key && key.Name != batch.States[next].Key) continue;
            var state = batch.States[next++].Set;
            if (key.IsRecord || !(key.IsChanged || key.NeedsRepair)) continue;
            announcements.OnAcknowledged(key.Name, key.Content.Exists, isFinal ? state.Hash : 0, authors[index] ?? default);
        }
    }

    /// <summary>Reports a request on strong keys.</summary>
    public static void OnLogged(this NodeAnnouncements announcements, ClientProtocol.ILeaderRequest request, in LogResult result)
    {
        if (result.Status != RequestResult.Done) return;
        if (result.Answer is ReplyWithEffects { Effects: var effects })
        {
            foreach (var key in effects.Commands.SelectMany(command => command.Keys).Reverse()
                .DistinctBy(key => key.Key, KvStore.Redis.Commands.BytesComparer.Instance).Reverse())
            {
                announcements.OnAcknowledged(
                    request.Key with { Key = Key.Create(key.Key) }, key.After.Exists, key.After.Version, request.Request);
            }
        }
        else if (request is ClientProtocol.StrongKeyRequest { Command: var command } && command is not StrongOperation.Get
            && result.Answer is StrongCommand.Decided(StrongOutcome.Done done))
        {
            announcements.Events.OnWritten(request.Key, isDelete: command.NewData is null, expires: command.ExpiresAt != 0);
            announcements.OnAcknowledged(request.Key, command.NewData is not null, done.Version, request.Request);
        }
    }

    /// <summary>Whether every read with the bucket's quorum now includes a primary that has the change.</summary>
    private static bool ReachesAllReads(in PutOutcome outcome, BucketDefinition bucket, PreferenceList preferenceList) =>
        outcome.Tally.Primaries + bucket.Quorum.R > Math.Min(preferenceList.N, preferenceList.Primaries.Length);

    /// <summary>Returns for each key the only request that may have changed it, or none if there are several.</summary>
    private static RequestId?[] AuthorsOf(CommandBatch batch)
    {
        var authors = new RequestId?[batch.Keys.Length];
        foreach (var call in batch.Calls)
        {
            if (call.Function.OnlyReads) continue;
            foreach (var index in call.KeyIndexes) authors[index] = authors[index] is null ? call.Request : RequestId.None;
        }
        return authors;
    }
}

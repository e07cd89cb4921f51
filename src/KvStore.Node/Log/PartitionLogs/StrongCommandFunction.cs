using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Strong;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Adapts a command to the function that a partition's log runs on strong keys. Its answer is the encoded reply, with its
/// effects if it has any. All evaluations use one random number, because key names may derive from it.
/// </summary>
internal sealed class StrongCommandFunction(
    ReceivedCommand command, RequestContext context, Func<TimeSpan> clock, ulong random)
    : StrongFunction(command.Keys[0].Bucket, Array.ConvertAll(command.Keys, static key => key.Key))
{
    public ReceivedCommand Command => command;

    public override bool IsRead => command.Command.IsRead;

    public override bool MayStoreValue => command.Command.MayStoreValue;

    public override bool MayRunLong => command.Command is RunScript or Transaction or RestrictedCommand { Inner: RunScript };

    protected override bool IgnoresValues => command.Command is KeyCommand { IgnoresValue: true };

    protected override StrongDecision Decide(
        BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation)
    {
        var values = new KeyValue?[keys.Count];
        for (var i = 0; i < values.Length; i++)
        {
            var found = keys[i].Value;
            values[i] = new KeyValue(found.Exists, found.Bytes, found.ExpiresAt, found.Version)
            {
                Type = found.Type,
                Members = found.Members,
                OmittedBytes = found.OmittedBytes,
                CollectionId = StrongCollectionId.Of(found),
                IsPartlyRestored = RestoredPart.IsUnfinished(found.RestoreMark),
                Floor = IsRead ? 0 : FloorOf(batch, found),
            };
        }
        var bucket = command.Keys[0].Bucket;
        var environment = new CommandContext(batch.Time.WallMilliseconds, random, context.MaxValueBytes, clock)
        {
            Cursors = context.Cursors,
            Majority = batch.Time.Majority,
            Placement = batch.Ring.Buckets.Find(bucket)!.Placement,
            RecordsChanges = !IsRead && (context.Announcements.IsInUse || context.WantsChanges(bucket)),
            ReceiversOf = context.ReceiversOf,
            ReservesSentinelChannels = context.ReservesSentinelChannels(),
        };
        BucketKey[] names = evaluation == 1 ? command.Keys : [.. keys.Select(key => new BucketKey(bucket, key.Name))];
        command.WritesToLog = true;
        command.Use = context.Sizes.Of(batch.Ring.Buckets.Find(bucket));
        var result = command.Run(names, values, environment, evaluation);
        for (var i = 0; i < values.Length; i++)
        {
            if (values[i] is not { } after) continue;
            var before = keys[i].Value;
            // A partly restored collection that a client changes must still be recognized as incomplete.
            var keepsMark = RestoredPart.IsUnfinished(before.RestoreMark) && after.Type == before.Type;
            changes[i] = new StrongValue(after.Version, after.Exists, after.Bytes, after.ExpiresAt)
            {
                Members = after.Members,
                RestoreMark = keepsMark ? before.RestoreMark : StrongCollectionId.MarkAfter(before, after.Members),
            };
        }
        var answer = result.Effects is { } effects
            ? new ReplyWithEffects(result.Answer, effects)
            : new LogAnswer.Encoded(result.Answer);
        return new StrongDecision(answer, result.Answer)
        {
            MissingKeys = result.MissingKeys,
            Publishes = result.Effects is { Messages.Count: > 0 },
            RejectsPart = result.Reply is not Reply.List,
        };
    }
}

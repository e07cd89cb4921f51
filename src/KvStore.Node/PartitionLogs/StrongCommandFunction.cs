using KvStore.Commands;
using KvStore.Commands.Scripts;
using KvStore.Commands.Transactions;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Restoring;
using KvStore.Core.Strong;
using KvStore.Node.Coordination;

namespace KvStore.Node.PartitionLogs;

/// <summary>Adapts a command to the function that a partition's log runs on strong keys. Replies are encoded as bytes.</summary>
internal sealed class StrongCommandFunction(ReceivedCommand command, RequestContext context, Func<TimeSpan> clock)
    : StrongFunction(command.Keys[0].Bucket, Array.ConvertAll(command.Keys, static key => key.Key))
{
    public override bool IsRead => command.Command.IsRead;

    public override bool MayStoreValue => command.Command.MayStoreValue;

    public override bool MayRunLong => command.Command is RunScript or Transaction;

    protected override StrongDecision Decide(BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes)
    {
        var values = new KeyValue?[keys.Count];
        for (var i = 0; i < values.Length; i++)
        {
            var found = keys[i].Value;
            values[i] = new KeyValue(found.Exists, found.Bytes, found.ExpiresAt, found.Version)
            {
                Type = found.Type,
                Members = found.Members,
                Floor = IsRead ? 0 : FloorOf(batch, found),
            };
        }
        var environment = new CommandContext(batch.Time.WallMilliseconds, batch.NextRandom(), context.MaxValueBytes, clock)
        {
            Level = batch.Ring.Level,
            Cursors = context.Cursors,
            Majority = batch.Time.Majority,
        };
        var reply = command.Run(values, environment);
        for (var i = 0; i < values.Length; i++)
        {
            if (values[i] is not { } after) continue;
            var before = keys[i].Value;
            // A partly restored collection that a client changes must still be recognized as incomplete.
            var keepsMark = RestoredPart.IsUnfinished(before.RestoreMark) && after.Type == before.Type;
            changes[i] = new StrongValue(after.Version, after.Exists, after.Bytes, after.ExpiresAt)
            {
                Members = after.Members,
                RestoreMark = keepsMark ? before.RestoreMark : default,
            };
        }
        return StrongDecision.Of(reply);
    }
}

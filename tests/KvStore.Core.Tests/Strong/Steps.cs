using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Strong;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Transactions;

namespace KvStore.Core.Tests.Strong;

/// <summary>The steps of numbered transactions in the bucket of a <see cref="LogWorld"/>.</summary>
internal static class Steps
{
    public static StrongPart Part(ulong transaction, StrongFunction commands, StepKind kind = StepKind.Prepare, int round = 1) =>
        new(Step(kind, transaction, round), commands);

    /// <summary>Commits the part that a result has prepared, or aborts without one.</summary>
    public static StrongFinish Finish(ulong transaction, LogResult? prepared, int round = TransactionStep.LastRound) =>
        new(Step(StepKind.Finish, transaction, round) with
        {
            Decision = prepared is { } part ? TransactionDecision.Commit([ResultOf(part).Stamp]) : TransactionDecision.Abort,
        });

    public static StepResult ResultOf(LogResult result) =>
        StepResult.Of(result.Status, result.Failure, result.Answer is LogAnswer.Encoded(var bytes) ? bytes : default);

    /// <summary>Increments the first key, and only reads the others.</summary>
    public static Edit Increment(params string[] keys) => new(keys, values =>
        [new StrongValue(0, Exists: true, new[] { (byte)(values[0].Exists ? values[0].Bytes.Span[0] + 1 : 1) })]);

    private static TransactionStep Step(StepKind kind, ulong transaction, int round) =>
        new(kind, new TransactionName(new RequestId(5, transaction), LogWorld.Epoch, default))
        {
            Round = round,
            BucketEpoch = LogWorld.Bucket.CreatedAt,
        };
}

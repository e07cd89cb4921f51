using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Transactions;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Transactions;

/// <summary>A command on one key, alone or as a transaction's part.</summary>
internal sealed class TestPart(Func<KeyContent, KeyContent?> command) : IPartFunction
{
    public ImmutableArray<BucketKey> Keys { get; private init; } = [SomeKey];

    public bool IsApplied => true;

    public static PartStep Prepare(
        ulong id, Func<KeyContent, KeyContent?> function, int round = 1, StepKind kind = StepKind.Prepare) =>
        new(StepOf(kind, id, round), [SomeKey], new TestPart(function));

    public static PartStep PrepareOn(BucketKey key) =>
        new(StepOf(StepKind.Prepare, id: 1, round: 1), [key], new TestPart(Increment) { Keys = [key] });

    public static PartStep Finish(ulong id, TransactionDecision decision, int round = TransactionStep.LastRound) =>
        new(StepOf(StepKind.Finish, id, round) with { Decision = decision }, [SomeKey], commands: null);

    public static StepResult ResultOf(CommandBatch batch) =>
        StepResult.Of(batch.Calls[0].Result, batch.Calls[0].Failure, batch.Calls[0].Answer);

    public static TransactionDecision CommitOf(CommandBatch prepared) => TransactionDecision.Commit([ResultOf(prepared).Stamp]);

    /// <summary>Adds 1 to a counter. Increments under different incarnations add up, so a doubled commit shows.</summary>
    public static KeyContent? Increment(KeyContent found) =>
        new KeyContent(true, Counter.TextOf((Counter.NumberOf(found.Bytes.Span) ?? 0) + 1), 0)
        {
            History = found.History with { Added = 1 },
        };

    public static int CountIn(SiblingSet state) =>
        (int)(Counter.NumberOf(KeyContent.Of(state, ConflictPolicy.Siblings, 0).Bytes.Span) ?? 0);

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        changes[0] = command(found[0]);
        return new byte[1];
    }

    public static TransactionStep StepOf(StepKind kind, ulong id, int round) =>
        new(kind, new TransactionName(new RequestId(1, id), 0, Partition)) { Round = round, BucketEpoch = PartReplica.Epoch };
}

using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.StrongCalls;

namespace KvStore.Core.Strong;

/// <summary>A get, put, delete or compare-and-set of a string.</summary>
internal sealed class StrongCommand(BucketKey key, StrongOperation command) : StrongFunction(key.Bucket, [key.Key])
{
    public override bool IsRead => command is StrongOperation.Get;

    public override bool MayStoreValue => command.NewData is not null;

    protected override ulong EarliestVersion =>
        command is StrongOperation.CompareAndSet { Expected: StrongExpectation.HasVersion expected }
            ? unchecked(expected.Version + 1)
            : 1;

    protected override StrongDecision Decide(
        BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation)
    {
        var value = keys[0].Value;
        if (value.Members is not null) return Answer(new WrongType(new TypeMismatch(value.Type, value.Version, value.ExpiresAt)));
        var found = new VersionedData(value.Exists ? value.Bytes : default(ReadOnlyMemory<byte>?), value.Version);
        if (command is StrongOperation.CompareAndSet set && !set.Expected.Matches(found))
            return Answer(new Decided(new StrongOutcome.Mismatch(found)));
        if (IsRead || (command is StrongOperation.Delete && !value.Exists))
            return Answer(new Decided(new StrongOutcome.Done(found, found.Version)));
        var version = Math.Max(value.Version, FloorOf(batch, value)) + 1;
        changes[0] = new StrongValue(version, command.NewData is not null, command.NewData ?? default, command.ExpiresAt);
        return Answer(Written(version));
    }

    protected override LogAnswer AnswerOf(RecordedReply recorded) => Written(recorded.Version);

    private Decided Written(ulong version) =>
        new(new StrongOutcome.Done(new VersionedData(command.NewData, version), version));

    /// <summary>A mismatch is not recorded. Its senders do not repeat a write while an earlier attempt may still start.</summary>
    private static StrongDecision Answer(LogAnswer answer) => new(answer, Reply: default) { IsRecordable = false };

    /// <summary>The answer if the key is absent or holds a string.</summary>
    public sealed record Decided(StrongOutcome Outcome) : LogAnswer;

    /// <summary>The answer if the key holds another type.</summary>
    public sealed record WrongType(TypeMismatch Mismatch) : LogAnswer;
}

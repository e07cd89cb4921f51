using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Registers;

namespace KvStore.Core.Strong;

/// <summary>A get, put, delete or compare-and-set of a string.</summary>
internal sealed class StrongCommand(BucketKey key, RegisterCommand command) : StrongFunction(key.Bucket, [key.Key])
{
    public override bool IsRead => command is RegisterCommand.Get;

    public override bool MayStoreValue => command.NewData is not null;

    protected override ulong EarliestVersion => ((IRegisterFunction)command).EarliestVersion;

    protected override StrongDecision Decide(
        BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation)
    {
        var value = keys[0].Value;
        if (value.Members is not null) return Answer(new WrongType(new TypeMismatch(value.Type, value.Version, value.ExpiresAt)));
        var data = value.Exists ? value.Bytes : default(ReadOnlyMemory<byte>?);
        var content = new RegisterContent(data, value.ExpiresAt, value.Version, IsRead ? 0 : FloorOf(batch, value));
        var decision = ((IRegisterFunction)command).Decide(content, default);
        if (decision.Changes)
            changes[0] = new StrongValue(
                content.NextVersion, decision.Data is not null, decision.Data ?? default, decision.ExpiresAt);
        return Answer(new Decided((RegisterOutcome)decision.Answer));
    }

    protected override LogAnswer AnswerOf(RecordedReply recorded) => new Decided(
        (RegisterOutcome)((IRegisterFunction)command).ReplyToRetry(new RecentRequest(recorded.Request, recorded.Version)));

    /// <summary>A mismatch is not recorded. Its senders do not repeat a write while an earlier attempt may still start.</summary>
    private static StrongDecision Answer(LogAnswer answer) => new(answer, Reply: default) { IsRecordable = false };

    /// <summary>The answer if the key is absent or holds a string.</summary>
    public sealed record Decided(RegisterOutcome Outcome) : LogAnswer;

    /// <summary>The answer if the key holds another type.</summary>
    public sealed record WrongType(TypeMismatch Mismatch) : LogAnswer;
}

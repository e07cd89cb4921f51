using System.Buffers.Binary;
using KvStore.Core.Calls;

namespace KvStore.Core.Transactions;

/// <summary>
/// The outcome of a <see cref="TransactionStep"/>. Those up to <see cref="ReplyLost"/> are sent between nodes.
/// </summary>
internal enum StepOutcome : byte
{
    /// <summary>The transaction has no reservation in this partition.</summary>
    Released = 1,

    /// <summary>The transaction is committed.</summary>
    Committed = 2,

    /// <summary>An abort is recorded, or the bucket has been emptied since the transaction began.</summary>
    Aborted = 3,

    /// <summary>The part cannot run, as its reply says: a watched key has changed, or it exceeds a limit.</summary>
    Rejected = 4,

    /// <summary>The part would write more than a batch may.</summary>
    OverBudget = 5,

    /// <summary>The part's result is stored in a reservation. The step's result has its stamp and the part's reply.</summary>
    Prepared = 6,

    /// <summary>The part has run, and nothing is stored. The result has its reply.</summary>
    Read = 7,

    /// <summary>The step may have run before, and its reply is not known.</summary>
    ReplyLost = 8,

    NotDone = 9,
    Unknown = 10,
}

/// <summary>The result of a <see cref="TransactionStep"/> after all its attempts.</summary>
/// <param name="Outcome">What the step found or did.</param>
/// <param name="Reply">The encoded reply of the part's commands, if they ran.</param>
/// <param name="Failure">The reason that the step was not done, or that its outcome is unknown.</param>
internal readonly record struct StepResult(
    StepOutcome Outcome, ReadOnlyMemory<byte> Reply = default, CommandFailure Failure = CommandFailure.None)
{
    private const int PreparedHeader = 1 + sizeof(ulong);

    /// <summary>Names one evaluation of a part, whose result a reservation holds. Its leader chooses it.</summary>
    public ulong Stamp { get; init; }

    /// <summary>For <see cref="StepKind.Propose"/>: the chosen decision, or null if it is unknown.</summary>
    public TransactionDecision? Decision { get; private init; }

    public bool HasRun => Outcome is not (StepOutcome.NotDone or StepOutcome.Unknown);

    public static StepResult Of(TransactionDecision chosen) =>
        new(chosen.Kind == DecisionKind.Committed ? StepOutcome.Committed : StepOutcome.Aborted) { Decision = chosen };

    /// <summary>Returns the result that a leader's reply to a step stands for.</summary>
    public static StepResult Of(RequestResult result, CommandFailure failure, ReadOnlyMemory<byte> answer) => result switch
    {
        RequestResult.NotDone => new(StepOutcome.NotDone, Failure: failure),
        RequestResult.Unknown => new(StepOutcome.Unknown, Failure: failure),
        _ when answer.Span is [(byte)StepOutcome.Prepared, ..] && answer.Length >= PreparedHeader =>
            new(StepOutcome.Prepared, answer[PreparedHeader..])
            {
                Stamp = BinaryPrimitives.ReadUInt64LittleEndian(answer.Span[1..]),
            },
        _ when answer.Span is [<= (byte)StepOutcome.OverBudget or (byte)StepOutcome.Read, ..] =>
            new((StepOutcome)answer.Span[0], answer[1..]),
        _ => new(StepOutcome.ReplyLost, Failure: CommandFailure.Forgotten),
    };

    /// <summary>Returns a leader's reply to a step.</summary>
    public static byte[] Encode(StepOutcome outcome, ReadOnlyMemory<byte> reply = default) => [(byte)outcome, .. reply.Span];

    /// <summary>Returns a leader's reply to a step that has stored a part's result.</summary>
    public static byte[] EncodePrepared(ulong stamp, ReadOnlyMemory<byte> reply)
    {
        var answer = new byte[PreparedHeader + reply.Length];
        answer[0] = (byte)StepOutcome.Prepared;
        BinaryPrimitives.WriteUInt64LittleEndian(answer.AsSpan(1), stamp);
        reply.Span.CopyTo(answer.AsSpan(PreparedHeader));
        return answer;
    }
}

using KvStore.Core.Calls;

namespace KvStore.Core.Transactions;

/// <summary>
/// The outcome of a <see cref="TransactionStep"/>. Those up to <see cref="OverBudget"/> are sent between nodes.
/// </summary>
internal enum StepOutcome : byte
{
    /// <summary>The transaction has a reservation in this partition.</summary>
    Reserved = 0,

    /// <summary>The transaction has no reservation in this partition.</summary>
    Released = 1,

    /// <summary>The transaction is committed. If this step has run a part, the result has that part's reply.</summary>
    Committed = 2,

    /// <summary>An abort is recorded.</summary>
    Aborted = 3,

    /// <summary>The part cannot run, as its reply says: a watched key has changed, or it exceeds a limit.</summary>
    Rejected = 4,

    /// <summary>The part would write more than a batch may.</summary>
    OverBudget = 5,

    /// <summary>The step has run, but its reply is no longer cached.</summary>
    ReplyLost = 6,

    NotDone = 7,
    Unknown = 8,
}

/// <summary>The result of a <see cref="TransactionStep"/> after all its attempts.</summary>
/// <param name="Outcome">What the step found or did.</param>
/// <param name="Reply">The encoded reply of the part's commands, if they ran.</param>
/// <param name="Failure">The reason that the step was not done, or that its outcome is unknown.</param>
internal readonly record struct StepResult(
    StepOutcome Outcome, ReadOnlyMemory<byte> Reply = default, CommandFailure Failure = CommandFailure.None)
{
    public bool HasRun => Outcome is not (StepOutcome.NotDone or StepOutcome.Unknown);

    /// <summary>Returns the result that a leader's reply to a step stands for.</summary>
    public static StepResult Of(RequestResult result, CommandFailure failure, ReadOnlyMemory<byte> answer) => result switch
    {
        RequestResult.NotDone => new(StepOutcome.NotDone, Failure: failure),
        RequestResult.Unknown => new(StepOutcome.Unknown, Failure: failure),
        _ when answer.Span is [<= (byte)StepOutcome.OverBudget and var outcome, ..] => new((StepOutcome)outcome, answer[1..]),
        _ => new(StepOutcome.ReplyLost, Failure: CommandFailure.Forgotten),
    };

    /// <summary>Returns a leader's reply to a step.</summary>
    public static byte[] Encode(StepOutcome outcome, ReadOnlyMemory<byte> reply = default) => [(byte)outcome, .. reply.Span];
}

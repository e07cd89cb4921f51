using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// A read that runs outside the batches, so that no write waits for it. It shares no mutable state with the log, so the driver
/// may run it on another thread, and may run it again after a <see cref="RowsUnavailableException"/>.
/// </summary>
internal sealed class DetachedRead(LogCall call, LogMember member, in LogView view, LogOptions options)
{
    /// <summary>The result of such a read in a batch. The read itself starts once the batch has ended.</summary>
    public static readonly LogResult Admitted = LogResult.Done(new LogAnswer.ReadAdmitted());

    private readonly IReadOnlyList<RowWrite>[] _unstored = member.UnstoredRows();
    private readonly LogAgenda _agenda = member.State.Agenda;
    private readonly LogView _view = view;

    public LogCall Call => call;

    public LogResult Result { get; private set; }

    /// <param name="stored">The rows on disk. They must contain no store that was issued after this read was created.</param>
    /// <exception cref="RowsUnavailableException">The rows could not be read.</exception>
    public void Run(IRowReader stored) => Result = call.Function.Run(
        new BatchContext(new RowDraft(AppliedRows.Of(stored, _unstored)), _view, _agenda, options), default);
}

/// <summary>Where a function runs. Only a read may be detached.</summary>
internal enum Evaluation
{
    InBatch,

    /// <summary>On the applied rows, after a batch has confirmed that they are the newest. The read is linearizable.</summary>
    AfterBatch,

    /// <summary>
    /// On the applied rows of a member that leads, or that reaches no majority. The read may miss the batches of another leader.
    /// </summary>
    Unconfirmed,
}

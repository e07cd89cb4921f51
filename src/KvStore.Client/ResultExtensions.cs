namespace KvStore.Client;

/// <summary>
/// Turns a result that reports a failure into an exception: <c>(await client.OverwriteAsync(k, v)).EnsureDone()</c>.
/// </summary>
public static class ResultExtensions
{
    /// <summary>Returns the result if the write is done.</summary>
    /// <exception cref="KvException">It is not.</exception>
    public static WriteResult EnsureDone(this WriteResult result) =>
        result.IsDone ? result : throw Failure(result.Status, result.Problem);

    /// <inheritdoc cref="EnsureDone(WriteResult)"/>
    public static IncrementResult EnsureDone(this IncrementResult result) =>
        result.Status == WriteStatus.Done ? result : throw Failure(result.Status, result.Problem);

    /// <inheritdoc cref="EnsureDone(WriteResult)"/>
    public static BucketResult EnsureDone(this BucketResult result) =>
        result.IsDone ? result : throw Failure(result.Status, result.Problem);

    /// <inheritdoc cref="EnsureDone(WriteResult)"/>
    public static StrongResult EnsureDone(this StrongResult result) =>
        result.IsDone ? result : throw Failure(StatusOf(result), result.Problem);

    /// <summary>Returns the result if it tells the key's values or their absence.</summary>
    /// <exception cref="KvException">It does not.</exception>
    public static ReadResult EnsureKnown(this ReadResult result) =>
        result.IsKnown ? result : throw Failure(StatusOf(result), result.Problem);

    internal static WriteStatus StatusOf(ReadResult result) => result.IsKnown ? WriteStatus.Done
        : result.Status == ReadStatus.WrongType ? WriteStatus.WrongType
        : WriteStatus.NotDone;

    internal static WriteStatus StatusOf(StrongResult result) => result.Status switch
    {
        StrongStatus.Done => WriteStatus.Done,
        StrongStatus.Mismatch => WriteStatus.Mismatch,
        StrongStatus.Unknown => WriteStatus.Unknown,
        StrongStatus.WrongType => WriteStatus.WrongType,
        _ => WriteStatus.NotDone,
    };

    internal static KvException Failure(WriteStatus status, string problem) => new(problem) { Status = status };
}

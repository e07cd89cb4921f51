namespace KvStore.Transfer;

/// <summary>
/// Ends an export or import that a resumed run could not continue. The message says what happened, whether anything changed, and
/// what to do.
/// </summary>
internal sealed class TransferException(TransferFailure failure, string message) : Exception(message)
{
    public TransferFailure Failure { get; } = failure;
}

internal enum TransferFailure
{
    /// <summary>The input, the output or the cluster does not allow the transfer.</summary>
    Refused,

    /// <summary>The options do not fit the input.</summary>
    WrongUsage,

    /// <summary>The transfer may or may not have taken effect.</summary>
    Unknown,
}

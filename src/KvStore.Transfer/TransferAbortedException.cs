using Akka.Actor;
using KvStore.Storage;

namespace KvStore.Transfer;

/// <summary>Thrown when an export or import cannot continue. The command adds the progress so far and how to resume.</summary>
internal sealed class TransferAbortedException(string message) : Exception(message)
{
    /// <summary>Returns the reason as a sentence, or null for an unexpected exception.</summary>
    public static string? ReasonOf(Exception problem) => problem switch
    {
        OperationCanceledException => "It was stopped.",
        AskTimeoutException => "No node answered in time.",
        TransferAbortedException or StorageException or IOException or UnauthorizedAccessException =>
            $"{problem.Message.TrimEnd('.')}.",
        _ => null,
    };
}

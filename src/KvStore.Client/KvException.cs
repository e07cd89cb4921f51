using KvStore.Wire;

namespace KvStore.Client;

/// <summary>
/// A request of the typed API has failed. The message says what happened, whether anything changed, and what to do.
/// </summary>
public sealed class KvException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public KvException()
    {
    }

    /// <summary>Creates an exception for a request that has changed nothing.</summary>
    public KvException(string message) : base(message)
    {
    }

    /// <summary>Creates an exception with a message and its cause.</summary>
    public KvException(string message, Exception innerException) : base(message, innerException)
    {
    }

    /// <summary>The outcome. Unless it is <see cref="WriteStatus.Unknown"/>, nothing was changed.</summary>
    public WriteStatus Status { get; init; } = WriteStatus.NotDone;

    /// <summary>The code of a Redis command's error reply, such as <c>BUSYGROUP</c>; null for any other failure.</summary>
    public string? ErrorCode { get; init; }

    /// <summary>Whether the login was refused, or the account lacks a right.</summary>
    internal bool IsDenial => DenialText.IsDenial(Message);
}

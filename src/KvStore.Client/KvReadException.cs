namespace KvStore.Client;

/// <summary>An enumeration broke off: it has no result that could say so. Nothing was changed.</summary>
public sealed class KvReadException : Exception
{
    /// <summary>Without a message of its own.</summary>
    public KvReadException()
    {
    }

    /// <summary>With what happened, and what to do.</summary>
    public KvReadException(string message) : base(message)
    {
    }

    /// <summary>With what happened, and its cause.</summary>
    public KvReadException(string message, Exception innerException) : base(message, innerException)
    {
    }

    /// <summary>What became of the read of the last page.</summary>
    public ObjectStatus Status { get; init; } = ObjectStatus.NotDone;
}

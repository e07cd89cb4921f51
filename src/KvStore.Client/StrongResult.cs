using System.Text;
using KvStore.Client.Json;

namespace KvStore.Client;

/// <summary>The answer of an operation on a strong key. A failure of the cluster is a status, not an exception.</summary>
public sealed record StrongResult
{
    /// <summary>What it came to.</summary>
    public required StrongStatus Status { get; init; }

    /// <summary>What is there after it; null for nothing. Of use only when it is done, or met a mismatch.</summary>
    [Newtonsoft.Json.JsonConverter(typeof(NewtonsoftBytesConverter))]
    public ReadOnlyMemory<byte>? Data { get; init; }

    /// <summary>
    /// Grows with each change of the key, deletes too. It is what a compare-and-set compares. 0 for a key that was never written, or that is forgotten,
    /// which happens ten minutes or more after its delete. After a mismatch it is the version that another client wrote: do not release a lock with it.
    /// </summary>
    public ulong Version { get; init; }

    /// <summary>How many times nodes were asked.</summary>
    public int Attempts { get; init; }

    /// <summary>In words, what went wrong, whether anything was changed, and what to do; empty when done.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether it is done.</summary>
    public bool IsDone => Status == StrongStatus.Done;

    /// <summary>The value as UTF-8 text; null for nothing.</summary>
    public string? Text => Data is { } data ? Encoding.UTF8.GetString(data.Span) : null;
}

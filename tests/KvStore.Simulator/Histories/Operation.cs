using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Simulator.Histories;

/// <summary>One client operation, from request to reply. Times are virtual.</summary>
internal abstract record Operation(int Client, int Node, BucketKey Key, TimeSpan Sent, TimeSpan Answered);

/// <summary>A write of a unique value.</summary>
/// <param name="Result">The result that the client received; unknown if there was no reply.</param>
/// <param name="Dot">The write's dot; null if the client received none.</param>
internal sealed record Write(
    int Client, int Node, BucketKey Key, TimeSpan Sent, TimeSpan Answered, string Value, RequestResult Result, Dot? Dot)
    : Operation(Client, Node, Key, Sent, Answered)
{
    /// <summary>For a delete, the siblings that the client had read and intended to delete.</summary>
    public SiblingSet? Deletes { get; init; }
}

/// <summary>A read. <paramref name="State"/> is null if the client received no reply or too few replicas responded.</summary>
internal sealed record Read(int Client, int Node, BucketKey Key, TimeSpan Sent, TimeSpan Answered, SiblingSet? State)
    : Operation(Client, Node, Key, Sent, Answered);

using System.Globalization;

namespace KvStore.Simulator.Expectations;

/// <summary>A request and its reply, with times from the one clock that also times the faults. Immutable.</summary>
internal sealed class UserCall(UserRequest request, UserReply reply, TimeSpan began, TimeSpan ended)
{
    public UserRequest Request => request;

    public UserReply Reply => reply;

    public TimeSpan Began => began;

    public TimeSpan Ended => ended;

    public string Port { get; init; } = "";

    /// <summary>The node that received the request, from 0; null if the client library chose it.</summary>
    public int? Node { get; init; }

    /// <summary>The nodes that <c>kv locate</c> named as the key's primaries during the call; null if any may be.</summary>
    public IReadOnlyCollection<int>? Primaries { get; init; }

    public bool IsAcknowledged => reply.Status == ReplyStatus.Acknowledged;

    public bool IsRefused => reply.Status == ReplyStatus.Refused;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{began.TotalSeconds:0.000}-{ended.TotalSeconds:0.000} s, {Port}{(Node is null ? "" : $" at n{Node + 1}")}: "
        + $"{request} -> {reply}");
}

using KvStore.Core.Calls;

namespace KvStore.Simulator.Sites;

/// <summary>One request of a <see cref="SiteLoad"/>, as its client saw it.</summary>
internal sealed record SiteRequest(SiteRequestKind Kind, string Key, int Node, TimeSpan Sent)
{
    public TimeSpan Ended { get; init; }

    public RequestResult Result { get; init; }

    /// <summary>The value or the error.</summary>
    public string Reply { get; init; } = "";

    public TimeSpan Latency => Ended - Sent;

    public bool IsDone => Result == RequestResult.Done;

    public bool IsWrite => Kind is not (SiteRequestKind.GetFromOneReplica or SiteRequestKind.EventualGetItem);

    public override string ToString() => $"{Kind} of {Key} at n{Node + 1} in {Sent}..{Ended}: {Result} {Reply}";
}

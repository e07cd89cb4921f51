namespace KvStore.Core.Causality;

/// <summary>Names the cluster in its context tokens, and recognizes those of other clusters. Thread-safe.</summary>
internal interface IContextIssuer
{
    /// <summary>The id that new tokens carry.</summary>
    ulong Current { get; }

    /// <summary>Whether an id that it does not recognize may still be the cluster's.</summary>
    bool IsIncomplete { get; }

    bool Recognizes(ulong id);
}

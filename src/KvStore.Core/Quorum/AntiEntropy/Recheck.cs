namespace KvStore.Core.AntiEntropy;

/// <summary>When an exchange compares the differing leaves again after a delay, before it repairs them.</summary>
internal enum Recheck
{
    /// <summary>If the local replica has had a recent write, so that others may be in flight.</summary>
    AfterRecentWrite,

    /// <summary>A copy counts as catching up until the exchange ends, and continuous writes must not delay that.</summary>
    Never,

    /// <summary>The missing writes may be about to arrive as hints.</summary>
    Always,
}

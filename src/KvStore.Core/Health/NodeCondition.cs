namespace KvStore.Core.Health;

/// <summary>The condition of a member, as one node sees it.</summary>
internal enum NodeCondition
{
    Healthy,

    /// <summary>It is reachable, but slow.</summary>
    Slow,

    /// <summary>It is unreachable, and was connected earlier.</summary>
    Lost,

    /// <summary>It has not been connected since this node started.</summary>
    NeverConnected,
}

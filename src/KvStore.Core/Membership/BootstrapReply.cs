namespace KvStore.Core.Membership;

/// <summary>A node's reply to a candidate that wants to form the Akka.NET cluster.</summary>
internal enum BootstrapReply
{
    /// <summary>The node has promised its vote to another candidate, or may have done so before a restart.</summary>
    Refused = 1,

    /// <summary>The node is not in a cluster, and will join the candidate's.</summary>
    Granted = 2,

    /// <summary>The node is already in a cluster.</summary>
    IsMember = 3,
}

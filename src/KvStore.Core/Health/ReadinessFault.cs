namespace KvStore.Core.Health;

/// <summary>A fault because of which a load balancer should prefer the other nodes.</summary>
internal enum ReadinessFault
{
    None,

    /// <summary>A disk operation of this node hangs.</summary>
    DiskHangs,

    /// <summary>This node has lost so many peers that it has no quorum in any bucket.</summary>
    CutOff,
}

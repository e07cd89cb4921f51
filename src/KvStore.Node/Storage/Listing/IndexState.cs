namespace KvStore.Node.Listing;

/// <summary>What is stored of a partition's name and leaf indexes.</summary>
internal enum IndexState
{
    None,

    /// <summary>A build was interrupted, or the indexes are unreadable.</summary>
    Partial,

    /// <summary>An old form, which a build completes: names may lack values, and the leaf index may lack keys.</summary>
    NamesOnly,

    Complete,
}

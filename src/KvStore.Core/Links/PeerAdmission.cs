namespace KvStore.Core.Links;

/// <summary>Whether a process may represent a node.</summary>
internal enum PeerAdmission : byte
{
    Admitted = 0,

    /// <summary>
    /// The node was seen with a later start, or with another process of the same start. This is an old process, or it runs on a
    /// copy of the data.
    /// </summary>
    EarlierStart = 1,

    /// <summary>The node was seen with another data set. Either its data was lost, or two nodes have the same id.</summary>
    OtherData = 2,
}

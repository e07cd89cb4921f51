using KvStore.Core.Changes;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>The messages with which a node reads the change lists of all members for a reader.</summary>
internal static class ChangeListProtocol
{
    /// <summary>Requests a page of a bucket's list. The reply is <see cref="ChangesListed"/>.</summary>
    /// <param name="Bucket">The bucket.</param>
    /// <param name="Epoch">The sender's ring. A node with an older one may not list the bucket's writes yet, and refuses.</param>
    /// <param name="After">The record after which the page begins; null asks only where the list ends.</param>
    /// <param name="Through">The last record that the page may have, or null.</param>
    public sealed record ListChanges(BucketName Bucket, RingEpoch Epoch, RecordNumber? After, RecordNumber? Through)
        : IWireMessage;

    /// <param name="Page">Null if the node cannot answer now.</param>
    public sealed record ChangesListed(ListPage? Page) : IWireMessage;
}

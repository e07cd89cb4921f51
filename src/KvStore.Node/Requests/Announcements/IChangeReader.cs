using KvStore.Core.Announcements;
using KvStore.Core.Identity;

namespace KvStore.Node.Announcements;

/// <summary>Receives announcements. The <see cref="AnnouncementsActor"/> calls it, so it must not block or throw.</summary>
internal interface IChangeReader
{
    /// <summary>Called once for each of the reader's interests that selects the key.</summary>
    void OnChange(Interest interest, in Announcement change);

    /// <summary>Any of the reader's keys may have changed without an announcement.</summary>
    void OnMissed();

    /// <summary>These buckets have been emptied or dropped.</summary>
    void OnFlushed(IReadOnlyList<BucketName> buckets);
}

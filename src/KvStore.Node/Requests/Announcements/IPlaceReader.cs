using KvStore.Core.Announcements;

namespace KvStore.Node.Announcements;

/// <summary>
/// Follows the blocked commands of the other nodes. The <see cref="AnnouncementsActor"/> calls it, so it must not block or throw.
/// </summary>
internal interface IPlaceReader
{
    /// <param name="changes">The changes, in order. They are valid only during the call.</param>
    /// <param name="replacesAll">Whether all earlier places are void.</param>
    void OnPlaces(IEnumerable<PlaceChange> changes, bool replacesAll);
}

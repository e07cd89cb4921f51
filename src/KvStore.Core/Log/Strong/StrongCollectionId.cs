using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Strong;

/// <summary>
/// The id of a strong key's collection, by which an export notices a replacement: the version at which it was created. A large
/// collection stores it from its first change, in place of a restore mark. Without a stored id, each change gives a new one.
/// </summary>
internal static class StrongCollectionId
{
    /// <summary>The marks of restores have odd sessions.</summary>
    private const ulong Session = 2;

    public static ulong Of(in StrongValue value) =>
        value.RestoreMark.Session == Session ? value.RestoreMark.Sequence / 2 : value.Version;

    /// <summary>Returns the mark to store with changed members. An odd sequence would mean an unfinished restore.</summary>
    public static RequestId MarkAfter(in StrongValue before, Members? after) =>
        after is { Cells.IsLarge: true } && after.Continues(before.Members) ? new RequestId(Session, 2 * Of(before)) : default;
}

using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Calls;

/// <summary>
/// Some or all members of an object. List elements include their positions, so writing a part twice adds nothing. Instead of a
/// request id, the object's head carries a mark that records the source of the parts, the run that wrote them, and whether more
/// parts follow.
/// </summary>
/// <param name="Members">At least one member.</param>
/// <param name="Source">Identifies the object's state in its backup or file.</param>
/// <param name="IsFirst">Whether this is the first part, which decides whether the object is restored. Only then are the other
/// parts sent, one at a time.</param>
/// <param name="IsLast">Whether this part completes the object.</param>
internal sealed record RestoredPart(Members Members, ulong Source, bool IsFirst = true, bool IsLast = true)
{
    /// <summary>
    /// The approximate <see cref="Members.Bytes"/> of a part. It is small because the partition is blocked while a part is
    /// written.
    /// </summary>
    public const int UsualBytes = 128 * 1024;

    /// <summary>Splits an object, whose cells are read lazily, into parts of the usual size.</summary>
    /// <remarks>If its saved mark says that the object was unfinished, no part is the last, so it stays unfinished.</remarks>
    public static IEnumerable<RestoredKey> Split(
        RestoredKey key, ObjectType type, ulong source, RequestId savedMark, IEnumerable<Cell> cells)
    {
        var members = new List<Member>();
        var bytes = 0L;
        var isFirst = true;
        foreach (var cell in cells)
        {
            if (members.Count > 0 && bytes + cell.Bytes > UsualBytes)
            {
                yield return key with
                {
                    Part = new RestoredPart(Members.OfSorted(type, members), source, isFirst, IsLast: false),
                };
                members = [];
                bytes = 0;
                isFirst = false;
            }
            members.Add(cell.ToMember());
            bytes += cell.Bytes;
        }
        var isComplete = !IsUnfinished(savedMark);
        yield return key with { Part = new RestoredPart(Members.OfSorted(type, members), source, isFirst, isComplete) };
    }

    /// <summary>Whether a mark denotes a partial object. Only such a mark survives a client's change.</summary>
    internal static bool IsUnfinished(RequestId mark) => mark.Sequence % 2 == 1;

    internal bool IsSourceOf(RequestId mark) => mark.Session == (Source | 1);

    internal bool IsOfRun(RequestId mark, uint run) =>
        mark == Mark(run, isComplete: true) || mark == Mark(run, isComplete: false);

    /// <summary>
    /// Returns the mark after this part. A part that is added to a complete object is a repetition, and must not make the object
    /// unavailable again.
    /// </summary>
    internal RequestId MarkAfter(RequestId before, uint run, bool continues) =>
        Mark(run, isComplete: IsLast || (continues && !IsUnfinished(before)));

    private RequestId Mark(uint run, bool isComplete) => new(Source | 1, 2UL * run + (isComplete ? 2u : 1u));
}

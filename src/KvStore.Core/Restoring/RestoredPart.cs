using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Restoring;

/// <summary>
/// Some or all members of an object. A list's elements come with their positions, so a part that is written twice adds nothing. The object's head carries a
/// mark in the place of a request: where the parts are from, which run wrote them, and whether some are still to come.
/// </summary>
/// <param name="Members">At least one.</param>
/// <param name="Source">Names the object as its backup or file has it.</param>
/// <param name="IsFirst">The first part decides whether the key gets the object. The others follow one by one, and only if it does.</param>
/// <param name="IsLast">Whether the object is whole with it.</param>
public sealed record RestoredPart(Members Members, ulong Source, bool IsFirst = true, bool IsLast = true)
{
    /// <summary>About so many <see cref="Members.Bytes"/> make a part: its partition waits while it is written.</summary>
    public const int UsualBytes = 128 * 1024;

    /// <summary>Only such a mark outlasts a client's change.</summary>
    internal static bool IsUnfinished(RequestId mark) => mark.Sequence % 2 == 1;

    internal bool IsSourceOf(RequestId mark) => mark.Session == (Source | 1);

    internal bool IsOfRun(RequestId mark, uint run) => mark == Mark(run, isWhole: true) || mark == Mark(run, isWhole: false);

    /// <summary>A part that comes again after the last one leaves the object whole.</summary>
    internal RequestId MarkAfter(RequestId before, uint run) => Mark(run, IsLast || before == Mark(run, isWhole: true));

    private RequestId Mark(uint run, bool isWhole) => new(Source | 1, 2UL * run + (isWhole ? 2u : 1u));
}

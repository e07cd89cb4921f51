using System.Collections.Immutable;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Routing;

/// <summary>
/// The earlier attempts of a command that its origin retries in a higher term. The new leader must prove that they had no effect
/// before it runs the command again. A leader stores a change only after another primary has, and both cache the reply. An
/// attempt therefore had no effect, and never will, if either its leader or every other primary has promised the higher term and
/// has no cached reply. The same holds for a plain write and its request id.
/// </summary>
/// <param name="EarlierLeaders">The leaders of the attempts whose outcome is unknown.</param>
/// <param name="FirstSentAt">The start of the first attempt, on this node's monotonic clock.</param>
internal sealed record EarlierAttempts(ImmutableArray<NodeId> EarlierLeaders, TimeSpan FirstSentAt)
{
    /// <summary>Covers the transit time that <see cref="FirstSentAt"/> may omit.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether a client or listener has sent the write again, so that any primary may have led an attempt.</summary>
    public bool IsResent { get; private init; }

    /// <summary>Returns the attempts of a plain write that its sender has repeated. They include those of its origin.</summary>
    public static EarlierAttempts OfResent(PreferenceList preferenceList, TimeSpan firstSentAt) =>
        new(preferenceList.AllPrimaries, firstSentAt) { IsResent = true };

    /// <summary>Returns an upper bound of the time since the first attempt began.</summary>
    public TimeSpan MaxAge(TimeSpan now) => now - FirstSentAt + Margin;

    /// <summary>Whether one of these primaries would have the reply if an earlier attempt had taken effect.</summary>
    public bool IsCoveredBy(IReadOnlyList<Witness> witnesses, PreferenceList preferenceList, TimeSpan now)
    {
        var needed = MaxAge(now);
        return IsCoveredBy(Remembers, preferenceList);

        bool Remembers(NodeId node) => witnesses.Any(witness => witness.Node == node && witness.IntactFor >= needed);
    }

    /// <summary>The same, given a test for the primaries that have forgotten nothing since the first attempt.</summary>
    public bool IsCoveredBy(Func<NodeId, bool> remembers, PreferenceList preferenceList) => EarlierLeaders.All(
        leader => remembers(leader) || preferenceList.WriteTargets.All(node => node == leader || remembers(node)));

    /// <summary>
    /// Returns the healthy primaries that a new leader must read to find an earlier attempt of a plain write. If the attempts had
    /// one leader and all other primaries are healthy, that leader is omitted: it has stored nothing that they lack, and it may
    /// be slow although this node has not noticed yet. That does not hold in a move, when a node that serves no reads may have
    /// accepted the write.
    /// </summary>
    public ImmutableArray<NodeId> PrimariesToRead(PartitionView view) =>
        EarlierLeaders is [var leader] && !view.PreferenceList.IsMoving
        && view.PreferenceList.Primaries.All(node => node == leader || view.IsHealthy(node))
            ? view.PreferenceList.Primaries.Remove(leader)
            : [.. view.PreferenceList.AllPrimaries.Where(view.IsHealthy)];
}

/// <summary>A primary that has promised the batch's term, and has reported its cached replies to the repeated commands.</summary>
/// <param name="Node">The primary.</param>
/// <param name="IntactFor">The time since its reply cache last lost a reply that a retry could need.</param>
internal readonly record struct Witness(NodeId Node, TimeSpan IntactFor);

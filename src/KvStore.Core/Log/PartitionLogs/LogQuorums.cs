using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Decides whose votes count. Outside a move it is a majority of the primaries. In the first phase of a move the new primaries
/// only learn, so that writes do not wait for their copies. The leader then <em>seals</em> the log with a batch that needs a
/// majority of both sets, as do all later ones. The second phase starts only after that.
/// <para>The seal is in the log, not in the ring, because a ring change can be reversed: its second phase then becomes a first
/// phase in which the former new primaries decide alone, so they must already have every batch.</para>
/// </summary>
internal static class LogQuorums
{
    /// <summary>Returns the seal for the current move, or 0 if the partition is not moving.</summary>
    public static ulong SealOf(PreferenceList list) => !list.IsMoving
        ? 0
        : list.NewPrimaries.Aggregate(0UL, static (hash, node) => Mix64.Fold(Mix64.Fold(hash, node.High), node.Low)) | 1;

    /// <summary>Returns the voters of phase 1. Every batch is on a majority of the primaries that serve reads.</summary>
    public static Electorate ToPrepare(in LogView view) =>
        Surviving(view, IsSecondPhase(view) ? Electorate.Of(view.List) : Electorate.Of(view.List.OldPrimaries));

    /// <summary>Until a rewound log has a new batch, any survivor may be the only one that has the last ones.</summary>
    public static Electorate ToPrepare(in LogView view, LogState state) => IsRewinding(view, state)
        ? Electorate.OfAll(view.List.AllPrimaries.RemoveAll(view.Ring.IsLost))
        : ToPrepare(view);

    /// <summary>Whether the log was rewound after the last batch that a member has applied.</summary>
    public static bool IsRewinding(in LogView view, LogState state) =>
        view.Ring.Rewinds.Of(view.Partition) is { } rewound && state.Agenda.Epoch < rewound.Epoch;

    /// <summary>Whether a node is a lost member whose batches a rewind has given up. It may still be running.</summary>
    public static bool Excludes(in LogView view, NodeId node) =>
        view.Ring.Rewinds.Of(view.Partition) is not null && view.Ring.IsLost(node)
        && (LacksMajority(view) || !view.List.IsPrimary(node));

    /// <summary>Returns the voters on the slot after the applied ones, for a batch with this seal or for a read.</summary>
    public static Electorate ToConfirm(in LogView view, LogState state, ulong seal = 0) =>
        IsSealed(view, state) || (seal != 0 && seal == SealOf(view.List))
            ? Surviving(view, Electorate.Of(view.List))
            : Surviving(view, Electorate.Of(view.List.OldPrimaries));

    /// <summary>
    /// Returns the voters that choose a batch, in two sites. A set that has lost all members outside one site does without a
    /// second, or the log could never be sealed and move to their replacements.
    /// </summary>
    public static Electorate ToAccept(in LogView view, LogState state, ulong seal = 0) => view.List.HasSites
        ? ToConfirm(view, state, seal).InTwoSites(view.List, SurvivesIn(view.Ring))
        : ToConfirm(view, state, seal);

    /// <summary>Whether the next batch could be chosen in one site, because members are lost.</summary>
    public static bool IsInOneSite(in LogView view, LogState state) =>
        view.List.HasSites && view.Ring.IsChanging && !view.List.Spans(view.List.OldPrimaries, SurvivesIn(view.Ring))
        && !(IsSealed(view, state) && view.List.Spans(view.List.NewPrimaries, SurvivesIn(view.Ring)));

    /// <summary>
    /// Whether the next batch needs both majorities. Old primaries that have no log let the move proceed without a seal, so a log
    /// that starts during a move is sealed from the start. Its first batch may have been made before the move, but its second
    /// batch cannot.
    /// </summary>
    public static bool IsSealed(in LogView view, LogState state) =>
        view.List.IsMoving && (IsSecondPhase(view) || state.Applied.Slot < 2 || state.Agenda.Seal == SealOf(view.List));

    /// <summary>While a rewound log has no majority, all its surviving voters take the place of one.</summary>
    private static Electorate Surviving(in LogView view, Electorate usual) =>
        view.Ring.Rewinds.Of(view.Partition) is not null && LacksMajority(view)
            ? Electorate.OfAll(usual.Voters.RemoveAll(view.Ring.IsLost))
            : usual;

    private static Func<NodeId, bool> SurvivesIn(Ring ring) => node => !ring.IsLost(node);

    private static bool LacksMajority(in LogView view) =>
        !view.Ring.HasMajority(view.List.OldPrimaries.AsSpan()) || !view.Ring.HasMajority(view.List.NewPrimaries.AsSpan());

    private static bool IsSecondPhase(in LogView view) => view.Ring.PhaseOf(view.Partition) == MovePhase.WriteBothReadNew;
}

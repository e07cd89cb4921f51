using KvStore.Core.Causality;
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
        IsSecondPhase(view) ? Electorate.Of(view.List) : Electorate.Of(view.List.OldPrimaries);

    /// <summary>Returns the voters on the slot after the applied ones, for a batch with this seal or for a read.</summary>
    public static Electorate ToAccept(in LogView view, LogState state, ulong seal = 0) =>
        IsSealed(view, state) || (seal != 0 && seal == SealOf(view.List))
            ? Electorate.Of(view.List)
            : Electorate.Of(view.List.OldPrimaries);

    /// <summary>
    /// Whether the next batch needs both majorities. Old primaries that have no log let the move proceed without a seal, so a log
    /// that starts during a move is sealed from the start. Its first batch may have been made before the move, but its second
    /// batch cannot.
    /// </summary>
    public static bool IsSealed(in LogView view, LogState state) =>
        view.List.IsMoving && (IsSecondPhase(view) || state.Applied.Slot < 2 || state.Agenda.Seal == SealOf(view.List));

    private static bool IsSecondPhase(in LogView view) => view.Ring.PhaseOf(view.Partition) == MovePhase.WriteBothReadNew;
}

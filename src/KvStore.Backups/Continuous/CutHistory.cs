using System.Collections.Immutable;
using KvStore.Core.Placement;

namespace KvStore.Backups.Continuous;

/// <summary>
/// What the catalog needs, beside the states of its runs, to judge the times whose logs may still arrive or are damaged.
/// Immutable.
/// </summary>
/// <param name="Settled">The stamp below which the intervals are final.</param>
internal sealed record CutHistory(long Settled)
{
    /// <summary>The number of newest cuts that are never settled, because a base is recorded some time after its cut.</summary>
    private const int RecentCuts = 24;

    /// <summary>These bound the catalog, which every round writes. States that are not settled are kept beyond them.</summary>
    private const int MaxStates = 2_000, MaxRings = 256, MaxWholeRings = 32;

    /// <summary>The cuts at which an interval may begin or end, oldest first.</summary>
    public IReadOnlyList<Moment> Cuts { get; init; } = [];

    /// <summary>The rings that the states refer to, oldest first.</summary>
    public ImmutableArray<Ring> Rings { get; init; } = [];

    public CutHistory With(Moment cut) =>
        this with { Cuts = [.. Cuts.Append(cut).DistinctBy(one => one.Stamp).OrderBy(one => one.Stamp)] };

    /// <summary>Adds rings. They replace those of the same epochs.</summary>
    public CutHistory With(IEnumerable<Ring> rings) =>
        this with { Rings = [.. rings.Concat(Rings).DistinctBy(ring => ring.Epoch).OrderBy(ring => ring.Epoch)] };

    public bool HasAnotherAtEpochOf(Ring ring) => Rings.Any(known =>
        known.Epoch == ring.Epoch && !(RingStep.HaveSamePlacement(known, ring) && known.Phases.SequenceEqual(ring.Phases)));

    /// <summary>Settles the times that no open run can add to.</summary>
    public CutHistory Settle(IEnumerable<LogRun> runs)
    {
        if (Cuts.Count < RecentCuts) return this;
        var unchanging = runs.Where(run => !run.IsClosed).Select(run => run.IncompleteFrom).Append(Cuts[^RecentCuts].Stamp).Min();
        return this with { Settled = Math.Max(Settled, unchanging) };
    }

    /// <summary>Returns the first stamp whose states are kept. Damage can be judged only from there on.</summary>
    public long KeptFrom(IEnumerable<LogRun> runs, IReadOnlyList<RestorableInterval> intervals)
    {
        var states = runs.SelectMany(run => run.States).OrderBy(state => state.Stamp).ToList();
        var firstListed = intervals is [var oldest, ..] ? oldest.From.Stamp : Settled;
        var byStates = OldestWithin(MaxStates, states);
        var byRings = OldestWithin(MaxRings, [.. states.DistinctBy(state => state.Epoch)]);

        // Each change of a bucket, even a flush, adds a ring that is stored whole.
        var wholeRings = Rings.Where((ring, i) => i == 0 || !RingStep.HaveSamePlacement(Rings[i - 1], ring));
        var wholeEpochs = wholeRings.Select(ring => ring.Epoch).ToHashSet();
        var withWholeRing = states.Where(state => wholeEpochs.Contains(state.Epoch)).DistinctBy(state => state.Epoch);
        var byWholeRings = OldestWithin(MaxWholeRings, [.. withWholeRing]);
        long[] bounds = [firstListed, byStates, byRings, byWholeRings];
        return Math.Min(Settled, bounds.Max());

        static long OldestWithin(int limit, List<DiskState> sorted) => sorted.Count > limit ? sorted[^limit].Stamp : 0;
    }

    /// <summary>Forgets what the states do not need. Of the older cuts, only those around a change can bound a gap.</summary>
    public CutHistory Trim(IReadOnlyList<DiskState> states)
    {
        var epochs = states.Select(state => state.Epoch).ToHashSet();
        var cuts = Cuts.Where(cut => cut.Stamp >= Settled).ToList();
        return this with
        {
            Cuts = [.. cuts.Where((_, i) => i == 0 || i >= cuts.Count - RecentCuts || HasChange(cuts[i - 1], cuts[i + 1]))],
            Rings = [.. Rings.Where(ring => epochs.Contains(ring.Epoch))],
        };

        bool HasChange(Moment after, Moment through) => states.Any(one => after.Stamp < one.Stamp && one.Stamp <= through.Stamp);
    }
}

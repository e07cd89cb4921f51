using Akka.Actor;
using KvStore.Core.Handoff;
using KvStore.Core.Placement;
using KvStore.Node.Images;
using KvStore.Node.Membership;

namespace KvStore.Node.Handoff;

/// <summary>Feeds a node's <see cref="MoveProgress"/> with each new ring, and whenever somebody asks. Thread-safe.</summary>
internal sealed class MoveMeter(CurrentRing rings, ImageTransfers images, ITimeProvider clock)
{
    private readonly Lock _gate = new();
    private readonly MoveProgress _progress = new();

    public IReadOnlyList<ImageTransfer> Images => images.Snapshot();

    public MoveEstimate Measure()
    {
        // The ring is read under the lock, because an older ring after a newer one would look like a reversal.
        lock (_gate)
        {
            if (rings.Value is { IsChanging: true } ring) return _progress.OnSample(SampleOf(ring));
            _progress.OnRest();
            return default;
        }
    }

    private static bool IsFilled(MovePhase phase) => phase is MovePhase.WriteBothReadNew or MovePhase.Done;

    private static bool IsUnfilled(MovePhase phase) => phase is MovePhase.Waiting or MovePhase.WriteBothReadOld;

    private MoveSample SampleOf(Ring ring) => new(
        clock.MonotonicClock, ring.Phases.Count(IsFilled), ring.Phases.Count(IsUnfilled))
    {
        PartlyFilled = Images.Where(image => image.Length > 0 && IsUnfilled(ring.PhaseOf(image.Partition)))
            .GroupBy(image => image.Partition)
            .Sum(ofPartition => (double)ofPartition.Sum(image => image.BytesDone) / ofPartition.Sum(image => image.Length)),
        BytesReceived = images.BytesReceived,
        BytesSent = images.BytesSent,
    };
}

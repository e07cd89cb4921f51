using KvStore.Core.AntiEntropy;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// A node's part in a move. It drives <see cref="FillAttempt"/> as the actors do, and drops data that no longer belongs to the
/// node. Other exchanges do not yield to a fill here, as on a node whose fill has stalled.
/// </summary>
internal sealed class SimHandoff(SimNode node, SimAntiEntropy exchanges)
{
    private FillAttempt? _attempt;
    private RingEpoch _filledIn = RingEpoch.None;

    /// <summary>A fallback has no reason to keep a copy for which it has no hint.</summary>
    public void DropWhatIsNotOurs()
    {
        if (!node.List.IsPrimary(node.Id) && node.Disk.States.Keys.Any(key => !node.Disk.Hints.ContainsKey(key)))
            node.Retirement.Before(DropNow);
    }

    private void DropNow()
    {
        if (node.List.IsPrimary(node.Id))
            return;
        foreach (var (key, set) in node.Disk.States.Where(entry => !node.Disk.Hints.ContainsKey(entry.Key)).ToArray())
            node.Tell((replica, effects) =>
                replica.OnDrop(CallId.None, replica.Fence, key, set.Hash, ifRetired: true, node.Time, effects));
    }

    /// <summary>Called when all requests of older epochs are rejected and drained on this node.</summary>
    public void OnFenced(RingEpoch epoch)
    {
        var ring = node.World.Ring;
        node.World.After(node.World.Milliseconds(1, 50), () => ring.OnFenced(node.Id, epoch));
        if (!node.List.IsMoving)
            DropWhatIsNotOurs();
    }

    /// <summary>
    /// Handles the move coordinator's request to fill this node, which is repeated until the node reports completion.
    /// </summary>
    public void Fill(IEnumerable<NodeId> sources, RingEpoch epoch)
    {
        if (_filledIn == epoch)
        {
            node.World.Ring.OnFilled(node.Id, epoch);
            return;
        }

        if (_attempt?.Epoch != epoch)
            _attempt = new FillAttempt(node.List.Partition, node.Id, epoch, sources);
        Continue(_attempt);
    }

    private void Continue(FillAttempt attempt)
    {
        if (attempt != _attempt)
            return;
        if (attempt.BeginExchange(node.Replica!, node.Ring) is { } source)
        {
            exchanges.BeginFill(source, outcome => OnExchangeEnded(attempt, outcome));
            return;
        }

        node.Tell((replica, effects) =>
        {
            if (attempt.TryFinish(replica, node.Ring, effects))
                node.Later(node.World.Milliseconds(1, 10), () => Report(attempt.Epoch));
        });
    }

    private void OnExchangeEnded(FillAttempt attempt, ExchangeEnd outcome)
    {
        if (attempt.OnExchangeEnded(outcome))
            Continue(attempt);
        else
            node.Later(FillAttempt.RetryAfter, () => Continue(attempt));
    }

    private void Report(RingEpoch epoch)
    {
        node.SyncNow();
        node.World.Trace(node.Id, () => $"is filled in {epoch}");
        _filledIn = epoch;
        node.World.Ring.OnFilled(node.Id, epoch);
    }
}

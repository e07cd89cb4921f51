using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// Checks I12: after an incarnation is closed, no node holds or stores a write of it that no primary had seen by then. A primary
/// would drop such a write as reaped, which a client notices only if it was acknowledged or has replaced a value.
/// </summary>
internal sealed class ClosingChecker(SimWorld world)
{
    private readonly Dictionary<BucketKey, VersionVector> _onPrimaries = [];
    private readonly Dictionary<Incarnation, Dictionary<BucketKey, VersionVector>> _atClosing = [];

    /// <summary>The number of incarnations that were closed while there were still faults.</summary>
    public int DuringFaults { get; private set; }

    public void OnClosed(VersionVector origins)
    {
        // A copy can be older than its node's role as a primary.
        foreach (var node in world.Nodes.Where(node => world.Ring.List.IsPrimary(node.Id)))
        {
            foreach (var (key, state) in node.Disk.States)
                OnPrimary(key, state);
        }

        foreach (var dot in origins.Entries)
        {
            if (_atClosing.TryAdd(dot.Incarnation, new(_onPrimaries)) && !world.Healed)
                DuringFaults++;
        }

        foreach (var (key, state) in world.Nodes.SelectMany(node => node.Disk.States))
            Check(key, state);
    }

    /// <summary>Called when a replica has acknowledged a state.</summary>
    public void Check(BucketKey key, SiblingSet state)
    {
        foreach (var sibling in state.Siblings)
        {
            if (_atClosing.TryGetValue(sibling.Dot.Incarnation, out var seen)
                && seen.GetValueOrDefault(key)?.Covers(sibling.Dot) != true)
                world.History.Violations.Add($"I12: {sibling} of {key} exists at {world.Now}, unseen by its closing");
        }
    }

    public void OnPrimary(BucketKey key, SiblingSet state) =>
        _onPrimaries[key] = _onPrimaries.GetValueOrDefault(key, VersionVector.Empty).Join(state.Context);
}

using System.Collections.Immutable;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// The addresses (HOST:PORT) that a node queries besides its seeds, so that nodes with one seed in common find each other. Not
/// thread-safe.
/// <para>Invariants: (1) only first-hand addresses are passed on, so that of a stopped node is forgotten everywhere; (2) at most
/// <see cref="Ring.MaxMembers"/> addresses of each kind are kept.</para>
/// </summary>
internal sealed class Acquaintances
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, TimeSpan> _heard = [];
    private readonly HashSet<string> _mentioned = [];

    public void OnHeard(string address, TimeSpan now)
    {
        if (_heard.Count < Ring.MaxMembers || _heard.ContainsKey(address)) _heard[address] = now;
    }

    public void OnAnswer(string from, IEnumerable<string> others, TimeSpan now)
    {
        OnHeard(from, now);
        foreach (var address in others)
            if (_mentioned.Count < Ring.MaxMembers) _mentioned.Add(address);
    }

    /// <summary>Returns the nodes that have recently queried or answered this one.</summary>
    public ImmutableArray<string> Heard(TimeSpan now)
    {
        foreach (var (address, at) in _heard)
            if (now - at > Lifetime) _heard.Remove(address);
        return [.. _heard.Keys];
    }

    /// <summary>Returns the addresses for the next round.</summary>
    public List<string> TakeTargets(TimeSpan now)
    {
        var targets = Heard(now).Union(_mentioned).ToList();
        _mentioned.Clear();
        return targets;
    }
}

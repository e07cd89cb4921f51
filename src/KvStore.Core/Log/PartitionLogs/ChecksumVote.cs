using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>Compares the members' checksums of the latest verified slot. Each member decides for itself.</summary>
internal sealed class ChecksumVote(NodeId self)
{
    private readonly Dictionary<NodeId, ulong> _hashes = [];
    private ulong _slot;
    private bool _wasOutvoted;

    /// <summary>Whether no majority agreed in the last comparison that ended.</summary>
    public bool IsSplit { get; private set; }

    /// <summary>Returns whether the reachable primaries agree at a later slot; null until all of them have reported.</summary>
    public bool? AgreeAfter(ulong slot, in LogView view) =>
        _slot > slot && view.List.Primaries.Where(view.IsUnsuspected).All(_hashes.ContainsKey)
            ? !_wasOutvoted && _hashes.Values.Distinct().Count() == 1
            : null;

    /// <summary>Records a checksum. Returns a difference that it reveals, or null.</summary>
    public LogEffect.ChecksumsDiffer? Add(NodeId from, LogMessage.Checksum checksum, PreferenceList list)
    {
        if (checksum.Slot > _slot) _hashes.Clear();
        _wasOutvoted &= checksum.Slot <= _slot;
        _slot = Math.Max(_slot, checksum.Slot);
        if (checksum.Slot != _slot || !_hashes.TryAdd(from, checksum.Hash) || !_hashes.TryGetValue(self, out var own))
            return null;
        var voters = Electorate.Of(list.Primaries);
        var winner = _hashes.GroupBy(vote => vote.Value, vote => vote.Key)
            .FirstOrDefault(group => voters.IsMajority(group.ToHashSet()));
        if (winner is null && !list.Primaries.All(_hashes.ContainsKey)) return null;
        IsSplit = winner is null;
        if (winner is null) return new LogEffect.ChecksumsDiffer(_slot, IsOutvoted: false);
        if (winner.Key == own) return null;
        _hashes[self] = winner.Key;
        _wasOutvoted = true;
        return new LogEffect.ChecksumsDiffer(_slot, IsOutvoted: true);
    }
}

using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.PartitionLogs;

/// <summary>Compares the members' checksums of the latest verified slot. Each member decides for itself.</summary>
internal sealed class ChecksumVote(NodeId self)
{
    private readonly Dictionary<NodeId, ulong> _hashes = [];
    private ulong _slot;

    /// <summary>Records a checksum. Returns a difference that it reveals, or null.</summary>
    public LogEffect.ChecksumsDiffer? Add(NodeId from, LogMessage.Checksum checksum, PreferenceList list)
    {
        if (checksum.Slot > _slot) _hashes.Clear();
        _slot = Math.Max(_slot, checksum.Slot);
        if (checksum.Slot != _slot || !_hashes.TryAdd(from, checksum.Hash) || !_hashes.TryGetValue(self, out var own))
            return null;
        var voters = Electorate.Of(list.Primaries);
        var winner = _hashes.GroupBy(vote => vote.Value, vote => vote.Key)
            .FirstOrDefault(group => voters.IsMajority(group.ToHashSet()));
        if (winner is null)
            return list.Primaries.All(_hashes.ContainsKey) ? new LogEffect.ChecksumsDiffer(_slot, IsOutvoted: false) : null;
        if (winner.Key == own) return null;
        _hashes[self] = winner.Key;
        return new LogEffect.ChecksumsDiffer(_slot, IsOutvoted: true);
    }
}

using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.SizeLimits;

/// <summary>
/// The hashes of the keys that this node has read without their leaders, until it reports them. Including the leaders would split
/// each batch of reads into more messages. Thread-safe.
/// </summary>
internal sealed class UnseenReads
{
    /// <summary>The limit for each leader. Further keys are left out until the next report.</summary>
    public const int MaxKeys = 4096;

    private readonly Dictionary<NodeId, HashSet<ulong>> _byLeader = [];

    public void Add(NodeId leader, Key key)
    {
        var hash = UseRecord.HashOf(key);
        lock (_byLeader)
        {
            if (!_byLeader.TryGetValue(leader, out var hashes)) _byLeader.Add(leader, hashes = []);
            if (hashes.Count < MaxKeys) hashes.Add(hash);
        }
    }

    public List<(NodeId Leader, ImmutableArray<ulong> Hashes)> Take()
    {
        lock (_byLeader)
        {
            var reports = new List<(NodeId, ImmutableArray<ulong>)>();
            foreach (var (leader, hashes) in _byLeader)
            {
                // A set that is in use keeps its capacity.
                if (hashes.Count == 0) _byLeader.Remove(leader);
                else reports.Add((leader, [.. hashes]));
                hashes.Clear();
            }
            return reports;
        }
    }
}

using KvStore.Core.Identity;
using KvStore.Core.Links;

namespace KvStore.Core.Gossip;

/// <summary>
/// Records each node's data set and latest start, in order to reject processes that must not represent the node: one whose data
/// was lost, one from an older start, or a second process that runs on a copy of the data. Not thread-safe.
/// <para>Invariant: a node's record changes only to a later start of the same data set. Start numbers are stored in the data, so
/// those of different data sets are not comparable.</para>
/// </summary>
internal sealed class PeerStarts
{
    private readonly Dictionary<NodeId, (ulong DataSet, uint Start, ulong Process)> _last = [];

    /// <summary>Decides whether a process may represent the node, and records it if so.</summary>
    /// <param name="node">The node that the process claims to be.</param>
    /// <param name="dataSet">The random number generated with its data.</param>
    /// <param name="start">Its durable start number.</param>
    /// <param name="process">The random number generated at its start; the same for all its connections.</param>
    public PeerAdmission Admit(NodeId node, ulong dataSet, uint start, ulong process)
    {
        var admission = Check(node, dataSet, start, process);
        if (admission == PeerAdmission.Admitted)
            _last[node] = (dataSet, start, process);
        return admission;
    }

    /// <summary>Like <see cref="Admit"/>, but records nothing.</summary>
    public PeerAdmission Check(NodeId node, ulong dataSet, uint start, ulong process)
    {
        if (!_last.TryGetValue(node, out var last))
            return PeerAdmission.Admitted;
        if (dataSet != last.DataSet)
            return PeerAdmission.OtherData;
        if (start < last.Start || (start == last.Start && process != last.Process))
            return PeerAdmission.EarlierStart;
        return PeerAdmission.Admitted;
    }
}

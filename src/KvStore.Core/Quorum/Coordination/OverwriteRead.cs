using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Elections;
using KvStore.Core.Identity;

namespace KvStore.Core.Coordination;

/// <summary>
/// Collects the versions that a write must supersede or keep. After each reply and periodically, the driver reads the key
/// from <see cref="TakeTargets"/>, and calls <see cref="MayWrite"/>. Owned by one write; not thread-safe.
/// <para>Invariant: the write runs only if a majority of complete primaries has replied, or if no such majority is reachable
/// and the write does not need one.</para>
/// </summary>
/// <param name="start">The coordinator's view at the start.</param>
internal sealed class OverwriteRead(PartitionView start)
{
    private readonly HashSet<NodeId> _awaited = [.. start.PreferenceList.Primaries.Where(start.IsRoutable)];
    private readonly HashSet<NodeId> _asked = [];
    private int _complete;
    private int _answered;
    private int _busy;

    /// <summary>Whether the write is refused if no majority of complete primaries is reachable.</summary>
    public bool NeedsMajority { get; init; }

    /// <summary>Whether another attempt may succeed soon. It cannot if the majority has replied, but is incomplete.</summary>
    public bool IsWorthRepeating => _busy > 0 || _answered < Majority;

    /// <summary>The merge of the replies. It may lack values and members, and must not be stored.</summary>
    public SiblingSet Versions { get; private set; } = SiblingSet.Empty;

    /// <summary>
    /// The merge of the replies with a counter or a collection, which have their values. A write with a context must see these:
    /// it would merge with a string as a sibling, but would replace the increments or hide the members.
    /// </summary>
    public SiblingSet Objects { get; private set; } = SiblingSet.Empty;

    private int Majority => (start.PreferenceList.Primaries.Length / 2) + 1;

    /// <summary>
    /// Returns the primaries to ask now. A slow one is asked only if the majority needs it, because unanswered reads would fill
    /// its link.
    /// </summary>
    public List<NodeId> TakeTargets(PartitionView view)
    {
        var needsSlow = _complete + _awaited.Count(view.IsHealthy) < Majority;
        var targets = start.PreferenceList.Primaries
            .Where(node => _awaited.Contains(node) && !_asked.Contains(node) && (needsSlow || view.IsHealthy(node))).ToList();
        _asked.UnionWith(targets);
        return targets;
    }

    public void OnAnswer(NodeId from, ReadReply answer)
    {
        if (!_awaited.Remove(from)) return;
        Versions = SiblingSet.Sync(Versions, answer.Set);
        if (!answer.Set.IsPlain) Objects = SiblingSet.Sync(Objects, answer.Set);
        _answered++;
        if (!answer.Provisional) _complete++;
    }

    public void OnRefused(NodeId from, Refusal refusal)
    {
        if (!_awaited.Remove(from)) return;
        if (refusal is not (Refusal.Unreachable or Refusal.Unreadable)) _busy++;
    }

    /// <summary>Returns true if the write may run, false if it must not, and null while replies are awaited.</summary>
    public bool? MayWrite(PartitionView view)
    {
        if (_complete >= Majority) return true;
        if (_awaited.Any(view.IsRoutable)) return null;
        if (NeedsMajority) return false;

        // A primary that has refused the read may accept the write, and be the only reachable one with the old value.
        return _complete + _busy < Majority;
    }
}

using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Elections;
using KvStore.Core.Identity;

namespace KvStore.Core.Coordination;

/// <summary>
/// Collects the versions that an overwrite must supersede. The driver reads the key from <see cref="Targets"/>, and calls
/// <see cref="MayWrite"/> after each reply and periodically. Owned by one write; not thread-safe.
/// <para>Invariant: the write runs only if a majority of complete primaries has replied, or no such majority is reachable.</para>
/// </summary>
/// <param name="start">The coordinator's view at the start.</param>
internal sealed class OverwriteRead(PartitionView start)
{
    private readonly HashSet<NodeId> _awaited = [.. start.PreferenceList.Primaries.Where(start.IsReachable)];
    private int _complete;
    private int _busy;

    public IEnumerable<NodeId> Targets => start.PreferenceList.Primaries.Where(_awaited.Contains);

    /// <summary>The merge of the replies. It may lack values and members, and must not be stored.</summary>
    public SiblingSet Versions { get; private set; } = SiblingSet.Empty;

    private int Majority => (start.PreferenceList.Primaries.Length / 2) + 1;

    public void OnAnswer(NodeId from, ReadReply answer)
    {
        if (!_awaited.Remove(from)) return;
        Versions = SiblingSet.Sync(Versions, answer.Set);
        if (!answer.Provisional) _complete++;
    }

    public void OnRefused(NodeId from, Refusal refusal)
    {
        if (!_awaited.Remove(from)) return;
        if (refusal is not (Refusal.Unreachable or Refusal.Unreadable)) _busy++;
    }

    /// <summary>Returns true if the write may run, false if its origin must retry, and null while replies are awaited.</summary>
    public bool? MayWrite(PartitionView view)
    {
        if (_complete >= Majority) return true;
        if (_awaited.Any(view.IsReachable)) return null;

        // A primary that has refused the read may accept the write, and be the only reachable one with the old value.
        return _complete + _busy < Majority;
    }
}

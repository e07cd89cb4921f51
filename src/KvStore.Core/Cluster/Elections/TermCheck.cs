using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.Elections;

/// <summary>
/// Confirms that a majority of the primaries have promised no higher term. A batch that neither reads from them nor changes
/// anything needs this, or a deposed leader would reply from its outdated copy. Owned by one write; not thread-safe.
/// </summary>
internal sealed class TermCheck(Term term, PreferenceList preferenceList)
{
    private readonly Electorate _electorate = Electorate.Of(preferenceList);
    private readonly HashSet<NodeId> _confirmed = [term.Leader];
    private readonly HashSet<NodeId> _failed = [];

    /// <summary>The primaries to ask. The leader's own replica has run the batch in this term.</summary>
    public IEnumerable<NodeId> Others => _electorate.Voters.Where(node => node != term.Leader);

    /// <summary>Whether the term is confirmed; null while replies are awaited.</summary>
    public bool? Result => _electorate.IsMajority(_confirmed) ? true : _electorate.IsBlockedBy(_failed) ? false : null;

    public void OnPromised(NodeId from, Term promised) => (promised == term ? _confirmed : _failed).Add(from);

    public void OnRefused(NodeId from) => _failed.Add(from);
}

using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using static KvStore.Wire.BatchProtocol;

namespace KvStore.Node.Transactions;

/// <summary>Combines the commits of parts into one message for each primary. Owned by a coordinator; not thread-safe.</summary>
internal sealed class PartCommits(RequestContext context, MessageBatcher outbox)
{
    private readonly Dictionary<NodeId, List<PartCommit>> _unsent = [];

    public bool IsEmpty { get; private set; } = true;

    public void Add(PreferenceList preferenceList, PartCommit commit)
    {
        IsEmpty = false;
        foreach (var node in preferenceList.Primaries)
        {
            if (!_unsent.TryGetValue(node, out var commits)) _unsent[node] = commits = [];
            commits.Add(commit);
            if (commits.Count == MaxEntries) Send(node, commits);
        }
    }

    public void Flush()
    {
        if (IsEmpty) return;
        IsEmpty = true;
        foreach (var (node, commits) in _unsent)
        {
            if (commits.Count > 0) Send(node, commits);
        }
    }

    private void Send(NodeId node, List<PartCommit> commits)
    {
        var message = new CommitParts([.. commits]);
        commits.Clear();
        if (node == context.Self) context.Table.Send(message, ActorRefs.Nobody, outbox);
        else outbox.Tell(context.Peers.Link(node), message, ActorRefs.NoSender);
    }
}

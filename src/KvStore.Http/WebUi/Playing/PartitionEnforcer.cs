using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node;
using KvStore.Node.Links;
using KvStore.Ports.Runtime;

namespace KvStore.Http.WebUi.Playing;

/// <summary>
/// Blocks this node's links as split.json specifies. It reads the file at startup and on request. During a network partition it
/// also polls, so that a node that misses the notification of the end does not stay isolated. Thread-safe.
/// </summary>
internal sealed class PartitionEnforcer : IDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly KvNode _node;
    private readonly PlayFolder _folder;
    private readonly ITimer _timer;
    private volatile HashSet<NodeId> _across = [];

    public PartitionEnforcer(KvNode node, PlayFolder folder)
    {
        _node = node;
        _folder = folder;
        _timer = ListenerRuntime.Machine.Time.CreateTimer(_ => Look());
        Look();
    }

    public bool IsAcross(NodeId member) => _across.Contains(member);

    public void Look()
    {
        lock (_gate)
        {
            var apart = _folder.ReadNetworkPartition();
            if (apart.Length == 0 && _across.Count == 0) return;
            var nodes = _folder.NodesAround(_node.Settings.Id) ?? [];
            var isApart = nodes.Any(node => node.Member() == _node.Settings.Id && apart.Contains(node.Index));
            _across = [.. nodes.Where(node => apart.Contains(node.Index) != isApart).Select(node => node.Member())];
            _node.Supervisor.Tell(new BlockPeers(_across), ActorRefs.NoSender);
            _timer.Change(LookEvery, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => _timer.Dispose();
}

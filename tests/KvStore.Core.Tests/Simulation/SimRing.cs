using System.Collections.Immutable;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// The agreed ring: an oracle that holds the newest epoch, and the <see cref="MoveCoordinator"/> that takes the one simulated
/// partition through its three phases. Nodes learn of a new epoch by messages, at different times. The ring log is simulated
/// separately.
/// </summary>
internal sealed class SimRing
{
    private static readonly PartitionId Partition = new(0);

    private readonly SimWorld _world;
    private readonly MoveCoordinator _moveCoordinator;
    private NodeId[] _order;
    private Ring _ring;
    private readonly HashSet<(NodeId Receiver, RingEpoch Epoch)> _filling = [];
    private bool _isTicking;

    public SimRing(SimWorld world, IEnumerable<NodeId> members)
    {
        _world = world;
        Members = [.. members];
        _order = world.Options.Grows ? Members[..1] : Members;
        _moveCoordinator = new MoveCoordinator(new MoveOptions());
        _ring = Make(RingEpoch.First, _order, MovePhase.None);
        List = _ring.PreferenceList(Partition, 3);
    }

    public NodeId[] Members { get; }

    /// <summary>The newest preference list.</summary>
    public PreferenceList List { get; private set; }

    public Ring Current => _ring;

    public bool IsMoving => _ring.IsChanging;

    /// <summary>Replaces one primary with a fallback or, in a growing ring, adds or removes a node.</summary>
    public void BeginMove()
    {
        if (IsMoving || _world.Healed || (Members.Length < 4 && !_world.Options.Grows))
            return;
        var next = _world.Options.Grows ? WithOneMoreOrLess() : WithTwoExchanged();
        var isMoved = !next.Take(3).ToHashSet().SetEquals(_order.Take(3));
        Decide(Make(_ring.Epoch.Next(), next, isMoved ? MovePhase.Waiting : MovePhase.None));
        _order = next;
        if (!_isTicking)
            Tick();
    }

    /// <summary>Follows an epoch with an unchanged ring.</summary>
    public void EndEpoch(RingEpoch epoch)
    {
        if (!IsMoving && _ring.Epoch == epoch)
            Decide(_ring.Next());
    }

    private NodeId[] WithTwoExchanged()
    {
        var place = _world.Random.Next(3);
        var other = _world.Random.Next(3, Members.Length);
        var next = _order.ToArray();
        next[place] = _order[other];
        next[other] = _order[place];
        return next;
    }

    /// <summary>Usually adds a node at a random position, until all nodes are members.</summary>
    private NodeId[] WithOneMoreOrLess()
    {
        var outside = Members.Except(_order).ToArray();
        var next = _order.ToList();
        if (outside.Length == 0 || (next.Count > 1 && _world.Random.Next(3) == 0))
            next.RemoveAt(_world.Random.Next(next.Count));
        else
            next.Insert(_world.Random.Next(next.Count + 1), outside[_world.Random.Next(outside.Length)]);
        return [.. next];
    }

    /// <summary>Called when a primary has fenced and drained all older epochs.</summary>
    public void OnFenced(NodeId node, RingEpoch epoch) =>
        Direct(effects => _moveCoordinator.OnFenced(node, Partition, epoch, IsLive, effects));

    /// <summary>Called when an old primary has moved the log.</summary>
    public void OnStrongDataMoved(NodeId node, RingEpoch epoch)
    {
        Direct(effects => _moveCoordinator.OnStrongDataMoved(node, Partition, epoch, IsLive, effects));
    }

    /// <summary>Called when the receiving node has stored all of its source's data.</summary>
    public void OnFilled(NodeId node, RingEpoch epoch)
    {
        if (_filling.Contains((node, epoch)))
            Direct(effects => _moveCoordinator.OnFilled(node, Partition, epoch, IsLive, effects));
    }

    private void Tick()
    {
        _isTicking = IsMoving;
        if (!IsMoving)
            return;
        Direct(effects => _moveCoordinator.OnTick(IsLive, effects));
        _world.After(TimeSpan.FromSeconds(1), Tick);
    }

    private bool IsLive(NodeId node) => _world.Node(node).IsUp;

    private void Direct(Action<List<MoveEffect>> told)
    {
        var effects = new List<MoveEffect>();
        told(effects);
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case MoveEffect.Propose propose:
                    _world.After(_world.Milliseconds(1, 30), () => Decide(propose.Ring));
                    break;
                case MoveEffect.AskImage image:
                    // These nodes have no engine, so they do without an image, as any receiver may.
                    _world.After(TimeSpan.Zero, () => Direct(
                        next => _moveCoordinator.OnImagePrepared(image.Receiver, Partition, image.Epoch, IsLive, next)));
                    break;
                case MoveEffect.AskFence fence:
                    _world.After(_world.Milliseconds(1, 2_000), _world.Node(fence.Primary).LearnRing);
                    break;
                case MoveEffect.AskFill fill:
                    AskFill(fill);
                    break;
                case MoveEffect.AskStrongMove strongMove:
                    _world.After(
                        _world.Milliseconds(1, 50), () => _world.Node(strongMove.Primary).MoveLog(strongMove.Epoch));
                    break;
            }
        }
    }

    private void AskFill(MoveEffect.AskFill fill)
    {
        _filling.Add((fill.Fill.Receiver, fill.Epoch));
        _world.After(_world.Milliseconds(1, 50), () => _world.Node(fill.Fill.Receiver).Fill(fill.Fill.Sources, fill.Epoch));
    }

    private void Decide(Ring ring)
    {
        if (ring.Epoch != _ring.Epoch.Next())
            return;
        _ring = ring;
        List = ring.PreferenceList(Partition, 3);
        foreach (var node in _world.Nodes)
            _world.After(_world.Milliseconds(1, List.IsPrimary(node.Id) ? 2_000 : _world.Options.RingLag), node.LearnRing);
        Direct(effects => _moveCoordinator.OnRing(ring, IsLive, effects));
    }

    /// <summary>Assigns all ring positions in the same order, so that a walk from the first position yields that order.</summary>
    private Ring Make(RingEpoch epoch, NodeId[] next, MovePhase phase)
    {
        ImmutableArray<RingMember> members = [.. Members.Order().Select(id => RingMember.Of(id, "node"))];
        var phases = new MovePhase[Ring.MinPartitions];
        phases[Partition.Value] = phase;
        return new Ring(new ClusterId(7, 7), epoch, 3, members, Around(_order), Around(next), [.. phases])
        {
            Level = ClusterVersion.Highest,
        };
    }

    private static ImmutableArray<NodeId> Around(NodeId[] order) =>
        [.. Enumerable.Range(0, Ring.MinPartitions).Select(place => order[place % order.Length])];
}

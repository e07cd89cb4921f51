using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>A node's exchanges and reap rounds, both sides of each.</summary>
internal sealed class SimAntiEntropy(SimNode node)
{
    private const int KeysPerStep = 3;

    /// <summary>A link reports lost messages within this time, which ends the exchange of a fill.</summary>
    private static readonly TimeSpan LossNoticedAfter = TimeSpan.FromMilliseconds(500);

    private static readonly ExchangeOptions Options = new()
    {
        SecondLookAfter = TimeSpan.FromMilliseconds(100),
        LeavesPerPage = 2,
        KeysPerMessage = 1,
        StatesPerMessage = 2,
        BytesPerMessage = 1,
        NodesPerMessage = 2,
    };

    private readonly Dictionary<(NodeId, int), ExchangeResponder> _responders = [];
    private readonly HashSet<ReapRound> _abandoned = [];
    private readonly SimClosing _closing = new(node);
    private int _sessions;

    private bool IsUnfilled => !node.Replica!.Meta.IsWhole && node.Ring.IsBeingFilled(node.List.Partition, node.Id);

    public void ExchangeWithAnyPeer()
    {
        var peers = Peers().ToArray();
        if (peers.Length > 0)
            Exchange(peers[node.World.Random.Next(peers.Length)]);
    }

    public void ExchangeWithAll()
    {
        foreach (var peer in Peers())
            node.Later(node.World.Milliseconds(0, 3_000), () => Exchange(peer));
    }

    /// <summary>Starts an exchange with one primary now, regardless of the schedule.</summary>
    public void ExchangeWith(NodeId peer, Action completed)
    {
        if (Peers().Contains(peer))
            Exchange(peer, completed);
    }

    /// <summary>Starts an exchange with the source of a fill.</summary>
    public void BeginFill(NodeId source, Action<ExchangeEnd> ended) => Exchange(source, onFillEnded: ended);

    public void Reap()
    {
        if (!node.List.IsPrimary(node.Id))
            return;
        var candidates = node.World.Keys
            .Where(key => node.Replica!.CanReap(node.Disk.Durable(key), node.Time))
            .Select(key => new KeyHash(key, node.Disk.Durable(key).Hash));
        var others = node.List.WriteTargets.Where(other => other != node.Id);
        var round = new ReapRound(node.List.Epoch, others, candidates);
        Run(round, round.Start);
        node.Later(TimeSpan.FromSeconds(5), () => _abandoned.Add(round));
        _closing.OnPass();
    }

    private void Run(ReapRound round, Action<List<ReapEffect>> told)
    {
        if (_abandoned.Contains(round))
            return;
        var effects = new List<ReapEffect>();
        told(effects);
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case ReapEffect.Propose ask:
                    node.Ask<IReadOnlyCollection<BucketKey>>(
                        ask.Node,
                        (to, answer) => AnswerReap(to, ask, answer),
                        agreed => Run(round, then => round.OnAgreed(ask.Node, agreed, then)));
                    break;
                case ReapEffect.Reap reap:
                    ReapHere(node, node.List.Epoch, reap.Keys);
                    break;
                case ReapEffect.Commit commit:
                    node.World.Send(node.Id, commit.Node, to => ReapHere(to, commit.Epoch, commit.Keys));
                    break;
            }
        }
    }

    private static void AnswerReap(SimNode to, ReapEffect.Propose ask, Action<IReadOnlyCollection<BucketKey>> answer)
    {
        var agreed = new List<BucketKey>();
        var waiting = ask.Keys.Count;
        foreach (var (key, hash) in ask.Keys)
        {
            to.Read(ask.Epoch, key, effect =>
            {
                if (effect is ReplicaEffect.Answered { Answer.Set: var set } && set.Hash == hash
                    && to.Replica!.CanReap(set, to.Time))
                    agreed.Add(key);
                if (--waiting == 0)
                    answer(agreed);
            });
        }
    }

    private static void ReapHere(SimNode to, RingEpoch epoch, IReadOnlyList<KeyHash> keys)
    {
        foreach (var (key, hash) in keys)
            to.Tell((replica, effects) => replica.OnReap(CallId.None, epoch, key, hash, to.Time, effects));
    }

    private IEnumerable<NodeId> Peers() =>
        node.List.IsPrimary(node.Id) ? node.List.WriteTargets.Where(other => other != node.Id) : [];

    private void Exchange(NodeId peer, Action? completed = null, Action<ExchangeEnd>? onFillEnded = null)
    {
        var number = ++_sessions;
        var replica = node.Replica!;
        var life = node.Life;
        var answeredStep = 0;
        var session = new ExchangeSession(replica.ConfirmedFence, replica.Tree, replica.SeenClaim, Options)
        {
            IsFill = onFillEnded is not null,
            IsUnfilled = IsUnfilled,
        };
        Run(session.Start);
        if (!session.IsFill)
            node.Later(TimeSpan.FromSeconds(20), () => Run(session.OnTimeout));

        void Run(Action<List<ExchangeEffect>> told) => Perform(told, new Side(
            peer, Send, session.OnListed, session.OnRead, session.OnMerged, session.OnRecheck, completed, onFillEnded));

        void Send(ExchangeMessage message)
        {
            node.World.Send(node.Id, peer, to => to.OnExchange(node.Id, number, message, Back));
            if (session.IsFill)
                node.Later(LossNoticedAfter, () => EndIfUnanswered(message));
        }

        void EndIfUnanswered(ExchangeMessage message)
        {
            if (answeredStep < message.Step)
                Run(session.OnTimeout);
        }

        void Back(ExchangeMessage answer)
        {
            answeredStep = Math.Max(answeredStep, answer.Step);
            if (node.Life == life)
                Run(effects => session.OnMessage(answer, effects));
        }
    }

    /// <summary>Handles a message of an exchange that a peer initiated.</summary>
    public void OnMessage(NodeId from, int number, ExchangeMessage message, Action<ExchangeMessage> back)
    {
        if (!_responders.TryGetValue((from, number), out var responder))
        {
            if (message is not ExchangeMessage.Open)
                return;
            var replica = node.Replica!;
            var opening = (ulong)node.World.Random.NextInt64();
            _responders.Add((from, number), responder = new ExchangeResponder(
                replica.Tree, () => replica.SeenClaim, replica.ConfirmedFence, opening, Options)
            {
                IsWhole = replica.Meta.IsWhole,
                IsUnfilled = () => IsUnfilled,
            });
        }

        Perform(effects => responder.OnMessage(message, effects), new Side(
            from,
            answer => node.World.Send(node.Id, from, _ => back(answer)),
            responder.OnListed, responder.OnRead, responder.OnMerged, _ => { }, null, null));
    }

    private void Perform(Action<List<ExchangeEffect>> told, Side side)
    {
        var effects = new List<ExchangeEffect>();
        told(effects);
        foreach (var effect in effects)
            Perform(effect, side);
    }

    private void Perform(ExchangeEffect effect, Side side)
    {
        switch (effect)
        {
            case ExchangeEffect.Send send:
                node.World.Trace(node.Id, () => $"exchange with {side.Peer.Low}: {SimText.Of(send.Message)}");
                side.Send(send.Message);
                break;
            case ExchangeEffect.StartRecheck look:
                node.Later(look.After, () => Perform(side.OnRecheck, side));
                break;
            case ExchangeEffect.ListKeys list:
                node.ReportDamage();
                node.Later(node.World.Milliseconds(0, 5), () => Perform(then => side.OnListed(List(list), then), side));
                break;
            case ExchangeEffect.ReadStates read:
                node.Later(node.World.Milliseconds(0, 5), () => Perform(then => side.OnRead(Read(read.Keys), then), side));
                break;
            case ExchangeEffect.Merge merge:
                Merge(merge, held => Perform(then => side.OnMerged(held, then), side));
                break;
            case ExchangeEffect.Forget forget:
                node.Tell((replica, then) =>
                    replica.OnForget(CallId.None, replica.Fence, forget.Key, forget.Hash, node.Time, then));
                break;
            case ExchangeEffect.RaiseWatermarks raise:
                node.World.Trace(node.Id, () => $"exchange with {side.Peer.Low} complete");
                node.Tell((replica, then) => replica.OnExchangeCompleted(side.Peer, raise.ByPeer, Peers(), then));
                side.Completed?.Invoke();
                break;
            case ExchangeEffect.End end:
                side.Ended?.Invoke(end.Outcome);
                break;
        }
    }

    /// <summary>Unreadable keys are not listed, so the other side's copy is transferred.</summary>
    private LeafKeys List(ExchangeEffect.ListKeys list)
    {
        var entries = new List<KeyHash>();
        var examined = 0;
        foreach (var (key, state) in node.Disk.States.Where(entry => list.Range.Contains(entry.Key)).OrderBy(entry => entry.Key))
        {
            if (list.Leaves.Contains(HashTree.IndexOf(Token.Of(key), list.Level)) && !node.Disk.Damaged.Contains(key))
                entries.Add(new KeyHash(key, state.Hash));
            examined++;
            if (entries.Count == list.Most || examined == KeysPerStep)
                return new LeafKeys(entries, key);
        }

        return new LeafKeys(entries, Through: null);
    }

    private List<KeyState>? Read(IReadOnlyList<BucketKey> keys)
    {
        var states = keys.Select(key => new { Key = key, node.Disk.Load(key).Set }).ToList();
        return states.Exists(state => state.Set is null)
            ? null
            : [.. states.Where(state => !state.Set!.IsEmpty).Select(state => new KeyState(state.Key, state.Set!))];
    }

    private void Merge(ExchangeEffect.Merge merge, Action<IReadOnlyList<KeyState>?> done)
    {
        var held = new List<KeyState>();
        var waiting = merge.States.Count;
        if (waiting == 0)
            node.Later(TimeSpan.Zero, () => done(held));
        foreach (var (key, set) in merge.States)
        {
            if (merge.SeenBySource is { } seen)
                node.MergeFromSource(key, set, seen, now => OnMerged(key, now));
            else
                node.Merge(node.List.Epoch, key, set, null, (_, now) => OnMerged(key, now));
        }

        void OnMerged(BucketKey key, SiblingSet? now)
        {
            if (now is not null)
                held.Add(new KeyState(key, now));
            if (--waiting == 0)
                done(held.Count == merge.States.Count ? held : null);
        }
    }

    private sealed record Side(
        NodeId Peer,
        Action<ExchangeMessage> Send,
        Action<LeafKeys, List<ExchangeEffect>> OnListed,
        Action<IReadOnlyList<KeyState>?, List<ExchangeEffect>> OnRead,
        Action<IReadOnlyList<KeyState>?, List<ExchangeEffect>> OnMerged,
        Action<List<ExchangeEffect>> OnRecheck,
        Action? Completed,
        Action<ExchangeEnd>? Ended);
}

using KvStore.Core.AntiEntropy;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// A node's hints. It rebuilds the <see cref="HintTable"/> from disk at each start and drives it as its actor would: it requests
/// quotas, delivers hints, drops delivered copies, and prioritizes exchanges with primaries whose hints were discarded.
/// </summary>
internal sealed class SimHints
{
    private static readonly PartitionId Partition = new(0);
    private static readonly HintOptions Options = new() { Window = TimeSpan.FromSeconds(15), MaxInFlight = 6, MaxAsk = 3 };

    private readonly SimNode _node;
    private readonly HintTable _book;
    private readonly HintAdmission _admission = new(new HintAdmissionOptions());
    private readonly Dictionary<HintId, ulong> _sent = [];
    private readonly Dictionary<NodeId, int> _dirty = [];

    public SimHints(SimNode node)
    {
        _node = node;
        _book = new HintTable(Options);
        foreach (var (key, primaries) in node.Disk.Hints)
        {
            foreach (var (primary, hint) in primaries)
                _book.Recover(new HintId(primary, Partition, key), BytesOf(key), hint.Counts, hint.Since);
        }
    }

    /// <summary>Records a hint for a primary before the replica stores the copy.</summary>
    public void OnFallbackFor(NodeId primary, BucketKey key) => Keep(primary, key, counts: true);

    /// <summary>Called when the copy and its hint are on disk.</summary>
    public void OnStored(NodeId primary, BucketKey key) =>
        _book.OnStored(new HintId(primary, Partition, key), BytesOf(key), _node.World.Now);

    /// <summary>Records a hint on the coordinator for a write that it stored but that did not reach the primary.</summary>
    public void LeaveNote(NodeId primary, BucketKey key)
    {
        _node.Disk.NoteHint(key, primary, _node.World.Now);
        Keep(primary, key, counts: false);
    }

    /// <summary>
    /// Marks a primary that missed a write without a hint, so that an exchange starts as soon as it is reachable.
    /// </summary>
    public void MarkDirty(NodeId primary)
    {
        if (primary != _node.Id)
            _dirty[primary] = _dirty.GetValueOrDefault(primary) + 1;
    }

    /// <summary>Delivers hints to reachable primaries, and starts exchanges with the dirty ones. Called periodically.</summary>
    public void Tick()
    {
        Run(effects => _book.OnTick(_node.World.Now, _node.Ring, CanReach, effects));
        _node.Retirement.Try();
        foreach (var (primary, marks) in _dirty.Where(entry => CanReach(entry.Key)).ToArray())
            _node.ExchangeWith(primary, () => Clean(primary, marks));
    }

    /// <summary>
    /// An exchange covers only the state at its start, so a later mark stays, as in <see cref="ExchangeSchedule"/>.
    /// </summary>
    private void Clean(NodeId primary, int marks)
    {
        if (_dirty.GetValueOrDefault(primary) == marks)
            _dirty.Remove(primary);
    }

    /// <summary>Handles another node's request for a hint quota.</summary>
    public (int Hints, long Bytes) Grant(NodeId from, HintEffect.RequestQuota ask) =>
        _admission.OnAsk(from, ask.Hints, ask.Bytes, ask.First, _node.World.Now);

    private bool CanReach(NodeId primary) => _node.World.CanReach(_node.Id, primary);

    private int BytesOf(BucketKey key) => 64 + (int)(_node.Disk.States.GetValueOrDefault(key)?.ValueBytes() ?? 0);

    private void Keep(NodeId primary, BucketKey key, bool counts) => Run(effects =>
        _book.TryKeep(new HintId(primary, Partition, key), BytesOf(key), counts, _node.World.Now, effects));

    private void Run(Action<List<HintEffect>> told)
    {
        var effects = new List<HintEffect>();
        told(effects);
        foreach (var effect in effects)
            Perform(effect);
    }

    private void Perform(HintEffect effect)
    {
        _node.World.Trace(_node.Id, () => $"hint: {effect}");
        switch (effect)
        {
            case HintEffect.RequestQuota ask:
                _node.Ask<(int Hints, long Bytes)>(
                    ask.To,
                    (there, answer) => answer(there.GrantHints(_node.Id, ask)),
                    room => Run(then => _book.OnGranted(ask.To, room.Hints, room.Bytes, _node.Ring, CanReach, then)));
                _node.Later(TimeSpan.FromSeconds(3), () => _book.OnUnanswered(ask.To));
                break;
            case HintEffect.Deliver deliver:
                Deliver(deliver);
                break;
            case HintEffect.Remove remove:
                Remove(remove);
                break;
            case HintEffect.MarkDirty dirty:
                MarkDirty(dirty.Primary);
                break;
        }
    }

    private void Deliver(HintEffect.Deliver deliver)
    {
        var key = deliver.Hint.Key;
        if (_node.Disk.Damaged.Contains(key))
        {
            _book.OnUndelivered(deliver.Hint);
            return;
        }

        if (!_node.Disk.States.TryGetValue(key, out var set))
        {
            Run(then => _book.OnDelivered(deliver.Hint, deliver.Generation, then));
            return;
        }

        _sent[deliver.Hint] = set.Hash;
        _node.Ask<bool>(
            deliver.To,
            (there, answer) => there.Merge(_node.List.Epoch, key, set, null, (_, held) => answer(held is not null)),
            stored =>
            {
                if (stored && deliver.IsOnBehalf)
                    TellDirty(deliver);
                else if (stored)
                    Run(then => _book.OnDelivered(deliver.Hint, deliver.Generation, then));
            });
        _node.Later(TimeSpan.FromSeconds(5), () => _book.OnUndelivered(deliver.Hint));
    }

    private void TellDirty(HintEffect.Deliver deliver) => _node.Ask<bool>(
        deliver.To,
        (there, answer) =>
        {
            there.MarkDirty(deliver.Hint.Primary);
            answer(true);
        },
        _ => Run(then => _book.OnDelivered(deliver.Hint, deliver.Generation, then)));

    /// <summary>Drops the copy, unless it is needed again.</summary>
    private void Drop(BucketKey key, ulong hash)
    {
        if (!_node.Disk.Hints.ContainsKey(key) && !_node.List.IsPrimary(_node.Id))
            _node.Tell(
                (replica, then) => replica.OnDrop(CallId.None, replica.Fence, key, hash, ifRetired: true, _node.Time, then));
    }

    private void Remove(HintEffect.Remove remove)
    {
        var key = remove.Hint.Key;
        _node.Disk.RemoveHint(key, remove.Hint.Primary);
        if (remove.DropsCopy && !_node.List.IsPrimary(_node.Id) && _sent.TryGetValue(remove.Hint, out var hash))
            _node.Retirement.Before(() => Drop(key, hash));
        _sent.Remove(remove.Hint);
    }
}

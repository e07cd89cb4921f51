using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// The acceptors' part in removing strong keys: raising the floor, and dropping a partition that this node no longer owns.
/// </summary>
internal sealed partial class AcceptorActor
{
    private Housekeeping? _housekeeping;
    private RingEpoch _droppedAt;
    private bool _isFloorLost;

    /// <summary>True while the registers are being deleted. A vote during that time would write deleted data back.</summary>
    private bool IsDropping => _housekeeping?.DropsAt is not null;

    private StorageProtocol.DataWrite FloorWrite => new(DataKeys.Floor(_partition), WireCodec.EncodeFloor(_registers!.Floor));

    /// <summary>A key without a value may have been removed, and then only the floor records its promise.</summary>
    private bool NeedsLostFloor(AcceptorState<RegisterValue> stored) => _isFloorLost && stored.Value is null or { IsBlank: true };

    private StorageProtocol.DataWrite[] Forgetting(BucketKey key) =>
        [new(DataKeys.Register(_partition, key), Value: null), FloorWrite];

    private void OnRaiseFloor(ReplicaProtocol.RaiseFloor raise)
    {
        if (_registers is null || raise.Epoch > _context.Ring.Epoch) RefuseHousekeeping(Refusal.NotReady);
        else if (_isFloorLost) RefuseHousekeeping(Refusal.Unreadable);
        else if (_housekeeping is not null || _context.Disk.IsBehind) RefuseHousekeeping(Refusal.Busy);
        else
        {
            _registers.OnFloor(raise.Floor);
            BeginHousekeeping([FloorWrite], dropsAt: null);
        }
    }

    /// <summary>
    /// Deletes the partition's registers. If this node became a primary again, its stale values would win over keys that the
    /// other nodes have removed.
    /// </summary>
    private void OnDrop(ReplicaProtocol.DropRegisters drop)
    {
        var ring = _context.Ring;
        var isPrimary = ring.PreferenceList(_partition, ring.Replicas).IsPrimary(_context.Self);
        if (_registers is null || drop.Epoch != ring.Epoch || ring.IsChanging || isPrimary) RefuseHousekeeping(Refusal.NotReady);
        else if (_droppedAt == ring.Epoch) Sender.Tell(new ReplicaProtocol.AcceptorsDone(_context.Self, _partition));
        else if (_housekeeping is not null || _inFlight.Count > 0 || _context.Disk.IsBehind) RefuseHousekeeping(Refusal.Busy);
        else
        {
            _registers.OnFence(ring.Epoch);
            _counts.Invalidate();
            var (begin, end) = DataKeys.RegistersOf(_partition);
            BeginHousekeeping([new StorageProtocol.DataWrite(begin, Value: null, end)], ring.Epoch);
        }
    }

    private void BeginHousekeeping(StorageProtocol.DataWrite[] writes, RingEpoch? dropsAt)
    {
        _housekeeping = new Housekeeping(++_lastTag, Sender, dropsAt);
        _context.Storage.Tell(
            new StorageProtocol.Commit(
                new StorageProtocol.WriteTicket(Self, _writerId, _generation, _lastTag), writes, Synced: true));
    }

    private void EndHousekeeping(Housekeeping housekeeping)
    {
        (_housekeeping, _droppedAt) = (null, housekeeping.DropsAt ?? _droppedAt);
        housekeeping.Requester.Tell(new ReplicaProtocol.AcceptorsDone(_context.Self, _partition));
    }

    private void RefuseHousekeeping(Refusal refusal) =>
        Sender.Tell(new ReplicaProtocol.ReplicaRefused(_context.Self, refusal, _context.Ring.Epoch));

    /// <summary>A partition-wide write in flight. There is at most one at a time.</summary>
    private sealed record Housekeeping(long Tag, IActorRef Requester, RingEpoch? DropsAt);
}

using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Node.RingOwner;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Performs the effects with which one log heals, answers its <see cref="ILogCommand"/>s, and reports its health. Owned by a
/// <see cref="LogDriver"/>.
/// </summary>
internal sealed class LogRepairs(LogShard shard, PartitionId partition)
{
    private IActorRef? _awaitsContainment;
    private IActorRef? _awaitsVerification;
    private LogDisk? _checkpointing;
    private bool _needsRepair;

    /// <summary>Remembers the sender. Only the latest one of each kind of command gets a reply.</summary>
    public void OnCommand(ILogCommand command, IActorRef sender)
    {
        if (command is LogDamaged) _awaitsContainment = sender;
        else _awaitsVerification = sender;
    }

    public void Report(LogHealth health)
    {
        var table = shard.Context.Disk.LogHealth;
        if (table[partition] != health) table[partition] = health;
        _needsRepair |= health is not (LogHealth.Intact or LogHealth.Copying);
        if (!_needsRepair || health != LogHealth.Intact) return;
        _needsRepair = false;
        table.CountRepair();
        shard.Logger.Info("This node's log of {Partition} is intact again", partition);
    }

    public void Perform(LogEffect effect, LogDisk disk)
    {
        switch (effect)
        {
            case LogEffect.DamageContained:
                _awaitsContainment?.Tell(new LogDamageContained(partition));
                _awaitsContainment = null;
                break;
            case LogEffect.Verified verified:
                _awaitsVerification?.Tell(new LogVerified(partition, verified.IsSound));
                _awaitsVerification = null;
                break;
            case LogEffect.EndEpoch end:
                shard.Context.Requests.RingOwner.Tell(new RingCommands.EndEpoch(end.Epoch, end.Rewinds));
                break;
            case LogEffect.KeepCheckpoint:
                if (_checkpointing != disk) disk.Run(new LogJob.Checkpoint(disk, shard.Context));
                _checkpointing = disk;
                break;
            case LogEffect.HistoriesDiffer fork:
                shard.Logger.Error(
                    "The log of {Partition} has forked: this node and {Member} have different rows, and acknowledged writes may "
                    + "be missing. A disk has lost synced data, or was reverted to a snapshot. Nothing is replaced unless a "
                    + "majority agrees. Start all nodes, and see kv status", partition, fork.Member);
                break;
            case LogEffect.ChecksumsDiffer difference:
                _needsRepair = true;
                shard.Logger.Error(
                    "The primaries of {Partition} have different rows at slot {Slot}. {Remedy}", partition, difference.Slot,
                    difference.IsOutvoted
                        ? "This node is outvoted, and takes a new copy. Check its disk and memory"
                        : "No majority agrees, so nothing was changed. Replace the faulty node, or restore a backup");
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Returns whether the log must now be given up.</summary>
    public bool OnCheckpoint(LogJob.Checkpoint job, RowsUnavailableException? failure, PartitionLog? log)
    {
        _checkpointing = null;
        if (failure is not null)
            shard.Logger.Error(
                "The log of {Partition} is outvoted, but is not replaced until a checkpoint of it can be written: {Reason}",
                partition, (failure.InnerException ?? failure).Message);
        if (failure is not null || log is not { IsOutvoted: true }) return false;
        shard.Logger.Error(
            "This node's log of {Partition} is outvoted, and is replaced by a copy. Writes that only this node had remain in the "
            + "checkpoint {Path}. Delete its parent folder when you no longer need them", partition, job.Path);
        return true;
    }
}

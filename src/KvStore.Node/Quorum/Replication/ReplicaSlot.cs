using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// One partition in a shard. It supervises the partition's <see cref="ReplicaServer"/> by <see cref="KvSupervision.OfParts"/>: a
/// server that fails is replaced by one that starts from the state on disk, and the other partitions continue. Used by one actor
/// at a time: the shard, or the worker to which the shard has lent it.
/// </summary>
internal sealed class ReplicaSlot
{
    private readonly Func<ReplicaSlot, ReplicaServer> _create;
    private readonly ILoggingAdapter _log;
    private ReplicaServer _server;

    public ReplicaSlot(PartitionAddress address, ReplicaPass pass, Func<ReplicaSlot, ReplicaServer> create, ILoggingAdapter log)
    {
        (Address, Pass, _create, _log) = (address, pass, create, log);
        _server = create(this);
        _server.Open();
    }

    public PartitionAddress Address { get; }

    /// <summary>The pass of the actor that has the partition.</summary>
    public ReplicaPass Pass { get; set; }

    /// <summary>Whether the replica has stopped for good. It then ignores all messages.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>Whether it saved its state before it stopped.</summary>
    public bool IsSaved { get; private set; }

    public bool MayBlock(object message) => _server.MayBlock(message);

    public void Handle(object message, Requester from)
    {
        if (IsStopped) return;
        try
        {
            _server.Handle(message, from);
        }
        catch (Exception failure) when (Restarts(failure))
        {
            Restart(failure);
        }
    }

    /// <summary>Replies to an entry of <see cref="BatchProtocol.ReadKeys"/> with stored bytes, or returns false.</summary>
    public bool TryRead(RingEpoch epoch, BucketKey key, Requester from)
    {
        try
        {
            if (!_server.TryReadBytes(epoch, key, out var stored, out var isChanging)) return false;
            Pass.ReplyWithBytes(from, stored, isChanging);
            return true;
        }
        catch (Exception failure) when (Restarts(failure))
        {
            Restart(failure);
            return false;
        }
    }

    public void Stop(bool isSaved)
    {
        if (IsStopped) return;
        (IsStopped, IsSaved) = (true, isSaved);
        _server.Release();
    }

    private static bool Restarts(Exception failure) => KvSupervision.OfParts.Decider.Decide(failure) == Directive.Restart;

    private void Restart(Exception failure)
    {
        _log.Error(failure, "The replica {Partition} has failed, and restarts from its state on disk", Address.Partition);
        if (IsStopped) return;
        _server.Release();
        _server = _create(this);
        _server.Open();
    }
}

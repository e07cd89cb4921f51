namespace KvStore.Node.Actors;

/// <summary>The replica, log or leader of one partition. Only its <see cref="PartitionSlot{TPart}"/> calls it.</summary>
internal interface IHostedPart
{
    /// <summary>Whether a message may run a script or wait for the disk, so that a worker must handle it.</summary>
    bool MayBlock(object message) => false;

    void Handle(object message, Requester from);

    /// <summary>Releases what the part holds, when it has failed or its slot stops.</summary>
    void Stop();
}

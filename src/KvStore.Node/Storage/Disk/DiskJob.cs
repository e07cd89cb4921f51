using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>
/// Reads that may block, for an actor that must not. The storage actor passes the job to a reader or a scanner, which runs it and
/// sends its result to the requester.
/// </summary>
/// <param name="replyTo">The requester.</param>
/// <param name="partition">Selects the reader or scanner.</param>
internal abstract class DiskJob(IActorRef replyTo, PartitionId partition) : ILocalMessage
{
    public IActorRef ReplyTo => replyTo;

    /// <summary>The receiver of the result, if the requester works for another.</summary>
    protected virtual IActorRef Recipient => replyTo;

    public PartitionId Partition => partition;

    /// <summary>Whether it reads ranges. Reads of single records never wait behind such a job.</summary>
    public virtual bool Scans => true;

    /// <summary>Whether it is a scan that no client waits for, and so may run at a low priority.</summary>
    public virtual bool IsBackground => false;

    /// <summary>Whether it reads a snapshot that has the requester's earlier writes, and none of its later ones.</summary>
    public virtual bool NeedsSnapshot => false;

    /// <summary>Whether it runs after the requester's earlier writes, and its later ones wait until it has ended.</summary>
    public virtual bool HoldsWrites => false;

    /// <summary>Whether it waits for flushes and compactions. No read waits behind such a job.</summary>
    public virtual bool ReplacesFiles => false;

    /// <summary>Whether it need not follow the requester's earlier writes.</summary>
    public bool MayOvertakeWrites => !NeedsSnapshot && !HoldsWrites;

    /// <summary>Set by the storage actor, and called after the job's last step.</summary>
    public Action? OnEnded { get; set; }

    /// <summary>Set by the storage actor, and disposed after the job's last step.</summary>
    public StoreSnapshot? Snapshot { get; set; }

    /// <summary>
    /// Runs a step on the current thread, and sends the result or schedules the next step at <paramref name="self"/>.
    /// </summary>
    public void Step(NodeDisk disk, IActorRef self)
    {
        var result = default(object);
        var backgroundBytes = 0L;
        try
        {
            (result, backgroundBytes) = Run(disk.Store);
        }
        finally
        {
            if (result != this)
            {
                Snapshot?.Dispose();
                OnEnded?.Invoke();
            }
        }
        var recipient = result == this ? self : Recipient;
        var delay = backgroundBytes == 0 ? TimeSpan.Zero : disk.Pace.Take(PacedWork.Scan, backgroundBytes);
        if (delay == TimeSpan.Zero) recipient.Tell(result, ActorRefs.NoSender);
        else disk.ActorSystem.Scheduler.ScheduleTellOnce(delay, recipient, result, ActorRefs.NoSender);
    }

    /// <summary>
    /// Returns the result, or the job itself if it has another step; and the bytes that it has read for work that no client waits
    /// for. <see cref="BackgroundPace"/> delays the result accordingly.
    /// </summary>
    protected abstract (object Result, long BackgroundBytes) Run(LsmStore store);
}

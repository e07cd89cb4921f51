using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Identity;

namespace KvStore.Node.Actors;

/// <summary>
/// Runs the replicas, the logs or the leaders of many partitions inside one actor, so that they share its batches. It gives each
/// what an actor of its own would have: supervision, a backlog and timers. Owned by that actor; not thread-safe.
/// <para>Invariants: (1) a partition handles its messages one at a time, in the order of their arrival; (2) a message that may
/// block is handled by a worker, and the host does not call that part until the worker returns it; (3) a partition that fails or
/// is lent delays no other.</para>
/// </summary>
internal sealed class PartitionHost<TPart>(IActorRef actor, IScheduler scheduler)
    where TPart : class, IHostedPart
{
    private PartitionSlot<TPart>?[] _slots = [];

    /// <param name="slot">The slot of the new part.</param>
    /// <param name="failed">The part that it replaces, if any.</param>
    public delegate TPart Starter(PartitionSlot<TPart> slot, TPart? failed);

    public IActorRef Actor => actor;

    public IScheduler Scheduler => scheduler;

    /// <summary>Creates a part. After a failure, it runs in the actor that has the slot.</summary>
    public required Starter Start { get; init; }

    /// <summary>Reports the failure of a part, before it is replaced. It runs in the actor that has the slot.</summary>
    public required Action<PartitionId, Exception> OnFailure { get; init; }

    /// <summary>Sends a loan to a worker, whose reply goes to <see cref="OnReturned"/>. Null if no part blocks.</summary>
    public Action<PartitionId, Handover<Loan<TPart>>>? SendToWorker { get; init; }

    /// <summary>The open slots, in the order of their partitions.</summary>
    public IEnumerable<PartitionSlot<TPart>> Slots => _slots.OfType<PartitionSlot<TPart>>();

    public PartitionSlot<TPart>? Find(PartitionId partition) => partition.Value < _slots.Length ? _slots[partition.Value] : null;

    /// <summary>Returns a partition's slot, and starts its part if it has none.</summary>
    public PartitionSlot<TPart> Open(PartitionId partition) => Find(partition) ?? Add(partition);

    public void Deliver(PartitionSlot<TPart> slot, object message, Requester from)
    {
        if (slot.ArrivedWhileLent is { } backlog)
        {
            backlog.Add(message, from);
        }
        else if (slot.Part.MayBlock(message))
        {
            var messages = new Backlog();
            messages.Add(message, from);
            Lend(slot, messages);
        }
        else
        {
            slot.Handle(message, from);
        }
    }

    public void DeliverToAll(object message, Requester from)
    {
        foreach (var slot in Slots) Deliver(slot, message, from);
    }

    /// <summary>Takes a slot back from its worker, and handles the messages that have arrived meanwhile.</summary>
    public void OnReturned(Handover<Loan<TPart>> returned)
    {
        var slot = returned.Take().Slot;

        // The actor may have restarted since it lent the slot, and has then opened another.
        if (Find(slot.Partition) != slot) return;
        var backlog = slot.ArrivedWhileLent;
        Invariant.Check(backlog is not null, "only a slot that was lent is returned");
        slot.ArrivedWhileLent = null;
        while (backlog.Count > 0 && !slot.Part.MayBlock(backlog.Next))
        {
            var (message, from) = backlog.Take();
            slot.Handle(message, from);
        }
        if (backlog.Count > 0) Lend(slot, backlog);
    }

    /// <summary>Stops all parts. No worker may be running.</summary>
    public void Stop()
    {
        foreach (var slot in Slots) slot.Stop();
    }

    private PartitionSlot<TPart> Add(PartitionId partition)
    {
        if (partition.Value >= _slots.Length) Array.Resize(ref _slots, Math.Max(partition.Value + 1, 2 * _slots.Length));
        var slot = new PartitionSlot<TPart>(this, partition);
        _slots[partition.Value] = slot;
        return slot;
    }

    private void Lend(PartitionSlot<TPart> slot, Backlog messages)
    {
        Invariant.Check(SendToWorker is not null, "a host whose parts may block has workers");
        slot.ArrivedWhileLent = new Backlog();
        SendToWorker(slot.Partition, new Handover<Loan<TPart>>(new Loan<TPart>(slot, messages)));
    }
}

/// <summary>
/// A partition with messages that may block. It travels to a worker and back in a <see cref="Handover{TState}"/>.
/// </summary>
internal sealed record Loan<TPart>(PartitionSlot<TPart> Slot, Backlog Messages)
    where TPart : class, IHostedPart;

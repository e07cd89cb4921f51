using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Addresses;

namespace KvStore.Node.Actors;

/// <summary>
/// One partition's place in a <see cref="PartitionHost{TPart}"/>: its address, timers and backlog, and the supervision of its
/// part. Used by one actor at a time: the host, or the worker to which the host has lent it.
/// <para>Invariants: (1) a part that throws is stopped and replaced; (2) its successor gets none of its timers, and no message
/// that is still postponed; (3) a stopped slot handles no message.</para>
/// </summary>
internal sealed class PartitionSlot<TPart>
    where TPart : class, IHostedPart
{
    private readonly PartitionHost<TPart> _host;

    public PartitionSlot(PartitionHost<TPart> host, PartitionId partition)
    {
        _host = host;
        Partition = partition;
        Address = new HostedAddress(host.Actor, partition);
        Timers = new PartitionTimers(host.Scheduler, Address);
        Part = host.Start(this, failed: null);
    }

    public delegate bool Call<TArgument>(TPart part, in TArgument argument);

    public PartitionId Partition { get; }

    /// <summary>Each part gets a new, equal instance, by which a leader recognizes replies to its predecessor.</summary>
    public HostedAddress Address { get; private set; }

    public PartitionTimers Timers { get; private set; }

    /// <summary>The messages that the part has put off, such as until it has read its state.</summary>
    public Backlog Postponed { get; } = new();

    public TPart Part { get; private set; }

    public bool IsStopped { get; private set; }

    /// <summary>While a worker has the slot, the messages that have arrived since; else null. Only the host uses it.</summary>
    public Backlog? ArrivedWhileLent { get; set; }

    public bool IsLent => ArrivedWhileLent is not null;

    public void Handle(object message, Requester from)
    {
        if (IsStopped) return;
        var current = Timers.Resolve(message);
        if (current is null) return;
        try
        {
            Part.Handle(current, from);
        }
        catch (Exception failure) when (FailureBoundary.Contains(failure))
        {
            Restart(failure);
        }
    }

    /// <summary>Calls the part without the cost of a message. Returns its result, or null if it has failed or stopped.</summary>
    public bool? Run<TArgument>(in TArgument argument, Call<TArgument> call)
    {
        if (IsStopped) return null;
        try
        {
            return call(Part, in argument);
        }
        catch (Exception failure) when (FailureBoundary.Contains(failure))
        {
            Restart(failure);
            return null;
        }
    }

    public void Stop()
    {
        if (IsStopped) return;
        IsStopped = true;
        StopPart();
    }

    /// <summary>Replaces the part with a new one. A part that calls this must do nothing afterwards.</summary>
    public void Restart()
    {
        // The part may have stopped its slot before it threw.
        if (IsStopped) return;

        // If this throws, the actor fails and stops all slots. The failed part must not release its resources twice.
        IsStopped = true;
        StopPart();
        Address = new HostedAddress(_host.Actor, Partition);
        Timers = new PartitionTimers(_host.Scheduler, Address);
        Part = _host.Start(this, failed: Part);
        IsStopped = false;
    }

    private void Restart(Exception failure)
    {
        _host.OnFailure(Partition, failure);
        Restart();
    }

    private void StopPart()
    {
        Part.Stop();
        Timers.CancelAll();
        Postponed.Clear();
    }
}

using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Storage;

namespace KvStore.Node.Tests;

/// <summary>Tests a host of scripted parts. The test plays the host's actor and its workers.</summary>
public sealed class PartitionHostSpec : ActorSpec
{
    private const string Slow = "slow";

    private readonly PartitionHost<Part> _host;
    private readonly PartitionSlot<Part> _slot;
    private readonly PartitionSlot<Part> _other;
    private readonly List<PartitionId> _failed = [];
    private readonly Queue<Handover<Loan<Part>>> _loans = new();
    private Exception? _failureOfStart;

    public PartitionHostSpec() : base(TestNodes.ConfigOf(TestNodes.Alone))
    {
        _host = NewHost();
        _slot = _host.Open(new PartitionId(1));
        _other = _host.Open(new PartitionId(40));
    }

    [Fact]
    public void A_part_that_throws_is_replaced_alone_at_an_equal_address()
    {
        var failing = _slot.Part;
        var address = _slot.Address;
        _slot.Postponed.Add("postponed", Requester.None);

        Deliver(new IOException(), "after");

        Assert.Equal([_slot.Partition], _failed);
        Assert.Equal(1, failing.Stops);
        Assert.Equal(0, _other.Part.Stops);
        Assert.Equal(["after"], _slot.Part.Handled);
        Assert.Equal(0, _slot.Postponed.Count);
        Assert.Equal(address, _slot.Address);
        Assert.NotSame(address, _slot.Address);
    }

    [Fact]
    public void A_direct_call_is_supervised_like_a_message()
    {
        var failing = _slot.Part;
        Assert.False(_slot.Run(false, static (_, in result) => result));
        Assert.Null(_slot.Run(new IOException(), static (_, in failure) => throw failure));
        Assert.NotSame(failing, _slot.Part);
    }

    [Fact]
    public void A_violated_invariant_and_a_failed_sync_reach_the_actor()
    {
        Assert.Throws<InvariantViolationException>(() => Deliver(new InvariantViolationException("injected")));
        Assert.Throws<StoreFailedException>(() => Deliver(new StoreFailedException("injected", new IOException())));
        Assert.Empty(_failed);
    }

    [Fact]
    public void A_part_whose_successor_cannot_start_is_stopped_once()
    {
        _failureOfStart = new TimeoutException();
        Assert.Throws<TimeoutException>(() => Deliver(new IOException()));
        _host.Stop();
        Assert.Equal(1, _slot.Part.Stops);
    }

    [Fact]
    public void A_stopped_part_gets_no_message()
    {
        _host.Stop();
        Deliver("late");
        Assert.Empty(_slot.Part.Handled);
    }

    [Fact]
    public void A_lent_partition_keeps_the_order_of_its_messages_and_delays_no_other()
    {
        Deliver(Slow, "a", Slow);
        _host.DeliverToAll("b", Requester.None);
        Assert.Empty(_slot.Part.Handled);
        Assert.Equal(["b"], _other.Part.Handled);

        _host.OnReturned(Work());
        Assert.Equal([Slow, "a"], _slot.Part.Handled);

        Deliver("c");
        _host.OnReturned(Work());
        Assert.Equal([Slow, "a", Slow, "b", "c"], _slot.Part.Handled);
        Assert.False(_slot.IsLent);
    }

    [Fact]
    public void A_loan_from_before_a_restart_of_the_actor_is_ignored()
    {
        Deliver(Slow, "a");
        var restarted = NewHost();
        restarted.Open(_slot.Partition);
        restarted.OnReturned(Work());
        Assert.Equal([Slow], _slot.Part.Handled);
    }

    [Fact]
    public void A_handover_is_taken_once()
    {
        var handover = new Handover<string>("state");
        Assert.Equal(handover.Peek(), handover.Take());
        Assert.Throws<InvariantViolationException>(handover.Take);
        Assert.Throws<InvariantViolationException>(handover.Peek);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_timer_that_has_fired_is_dropped_if_it_was_replaced_or_its_part_has_failed(bool isAlarm)
    {
        var replaced = Fire(isAlarm);
        var current = Fire(isAlarm);
        Deliver(replaced);
        Assert.Empty(_slot.Part.Handled);
        Deliver(current, current);
        Assert.Single(_slot.Part.Handled);

        Deliver(new IOException(), Fire(isAlarm));
        Assert.Empty(_slot.Part.Handled);
    }

    [Fact]
    public void A_message_that_is_postponed_again_waits_for_the_next_release()
    {
        var backlog = _slot.Postponed;
        backlog.Add("a", Requester.None);
        backlog.Add("b", Requester.None);
        backlog.Release(backlog.Add);
        backlog.Release(_slot.Handle);
        Assert.Equal(["a", "b"], _slot.Part.Handled);
    }

    [Fact]
    public void A_message_reaches_the_actor_with_its_addressee_and_its_own_sender()
    {
        var sender = CreateTestProbe().Ref;
        _slot.Address.Tell("a", sender);
        ExpectMsg(new HostedMessage(_slot.Address, "a"));
        Assert.Equal(sender, LastSender);
    }

    private PartitionHost<Part> NewHost() => new(TestActor, Sys.Scheduler)
    {
        Start = (_, _) => _failureOfStart is null ? new Part() : throw _failureOfStart,
        OnFailure = (partition, _) => _failed.Add(partition),
        SendToWorker = (_, loan) => _loans.Enqueue(loan),
    };

    private void Deliver(params object[] messages)
    {
        foreach (var message in messages) _host.Deliver(_slot, message, Requester.None);
    }

    private Handover<Loan<Part>> Work()
    {
        var loan = _loans.Dequeue().Take();
        loan.Messages.Release(loan.Slot.Handle);
        return new Handover<Loan<Part>>(loan);
    }

    /// <summary>Starts a timer, and returns the message that it sends.</summary>
    private object Fire(bool isAlarm)
    {
        if (isAlarm) _slot.Timers.SetAlarm(new Alarms(Sys.Scheduler), TimeSpan.Zero);
        else _slot.Timers.Start("key", "due", TimeSpan.Zero);
        return ExpectMsg<HostedMessage>().Message;
    }

    private sealed class Part : IHostedPart
    {
        public List<object> Handled { get; } = [];

        public int Stops { get; private set; }

        public bool MayBlock(object message) => message is Slow;

        public void Handle(object message, Requester from)
        {
            if (message is Exception failure) throw failure;
            Handled.Add(message);
        }

        public void Stop() => Stops++;
    }
}

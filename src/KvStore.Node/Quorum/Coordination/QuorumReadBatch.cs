using System.Runtime.InteropServices;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Runs the plain reads of one loop iteration as one <see cref="ReadRound"/>, with one timer and one message to each node. A read
/// that meets a refusal, a difference, a reservation or the timer continues as a <see cref="ClientRead"/>, with the replies that
/// it has. Each read holds a request slot until it ends.
/// </summary>
internal sealed class QuorumReadBatch(RequestContext context, RequestCapacity slots, RingEpoch epoch, int capacity)
    : QuorumRequest
{
    private const int MaxKeyBytes = 32 << 10;

    private readonly ReadRound _round = new(context.Self, capacity) { Distances = context.Peers.Distances };
    private readonly List<Entry> _entries = new(capacity);
    private TimeSpan _shortestBudget = TimeSpan.MaxValue;
    private TimeSpan _longestBudget;
    private TimeSpan _began;
    private Alarm? _alarm;

    /// <summary>The reads of each further message. The tag of its replies is the complement of its index.</summary>
    private List<List<int>>? _confirmations;

    private int _keyBytes;
    private int _ended;
    private int _released;

    /// <summary>The epoch of the preference lists of all its reads.</summary>
    public RingEpoch Epoch => epoch;

    public int Count => _entries.Count;

    public bool IsFull => Count == BatchProtocol.MaxEntries || _keyBytes >= MaxKeyBytes;

    /// <summary>Returns false if the read is not the common case, and must run alone.</summary>
    public bool TryAdd(
        PreferenceList preferenceList, Quorum quorum, ClientProtocol.Get get, IActorRef client, Func<NodeId, bool> isHealthy)
    {
        var recent = context.Sizes.RecentIn(get.Key.Bucket);
        // A replica counts every read of a batch as a use.
        if (recent is not null && get.IsInspection) return false;
        if (get.Monotonic || get.Budget < context.Timeouts.Hedge) return false;
        if (!_round.TryAdd(preferenceList, quorum, isHealthy, needsValue: !get.IgnoresValue)) return false;
        if (recent is not null && _round.SkippedLeader is { } leader) recent.Unseen.Add(leader, get.Key.Key);
        _entries.Add(new Entry(get, quorum, client));
        _keyBytes += get.Key.Key.Memory.Length;
        if (get.Budget < _shortestBudget) _shortestBudget = get.Budget;
        if (get.Budget > _longestBudget) _longestBudget = get.Budget;
        return true;
    }

    public override void OnStart()
    {
        _began = context.Alarms.Now;
        var hedge = context.Timeouts.Hedge;
        context.Alarms.SetAt(ref _alarm, _began + (hedge > TimeSpan.Zero ? hedge : _shortestBudget), Self);
        foreach (var (node, reads) in _round.Targets) Ask(node, reads, Self);
    }

    public override void OnMessage(object message)
    {
        switch (message)
        {
            case BatchProtocol.EntryReplies replies:
                OnAnswer(_round.ReadsAt(replies.Node), replies);
                break;
            case ReplicaProtocol.ReplicaRefused refused:
                OnAnswer(_round.ReadsAt(refused.Node), refused);
                break;
            case Tagged { Tag: < 0 } confirmation:
                OnAnswer(_confirmations![(int)~confirmation.Tag], confirmation.Answer);
                break;
            case Tagged tagged:
                Continue((int)tagged.Tag, tagged.Answer);
                break;
            case Alarm alarm when alarm == _alarm:
                HedgeOverdue();
                break;
        }
        AskToConfirm();
        ReleaseSlots(_ended);
        IsFinished = _ended == Count;
    }

    public override void OnEnded()
    {
        context.Alarms.Cancel(_alarm);
        for (var number = 0; _ended < Count && number < Count; number++) At(number).Alone?.Stop();
        ReleaseSlots(Count);
    }

    private ref Entry At(int number) => ref CollectionsMarshal.AsSpan(_entries)[number];

    private void Ask(NodeId node, List<int> reads, IActorRef replyTo)
    {
        var keys = new BatchProtocol.ReadEntry[reads.Count];
        var ring = context.Ring;
        var needed = RingEpoch.None;
        for (var i = 0; i < keys.Length; i++)
        {
            var partition = _round.PreferenceListOf(reads[i]).Partition;
            var get = At(reads[i]).Get!;
            var acceptsHeader = !_round.NeedsValueFrom(reads[i], node);
            keys[i] = new BatchProtocol.ReadEntry(partition, get.Key, get.ReplyLimit, acceptsHeader);
            if (needed != epoch && ring.OldestLike(partition, epoch) is var oldest && oldest > needed) needed = oldest;
        }
        var request = new BatchProtocol.ReadKeys(needed, _longestBudget, keys);
        if (node != context.Self) Outbox.Tell(context.Peers.Link(node), request, replyTo);
        else if (!context.Table.Send(request, replyTo, Outbox))
            replyTo.Tell(new ReplicaProtocol.ReplicaRefused(node, Refusal.NotReady, RingEpoch.None));
    }

    private void AskToConfirm()
    {
        foreach (var (node, reads) in _round.Confirmations)
        {
            (_confirmations ??= []).Add(reads);
            Ask(node, reads, new TaggedRef(Self, -_confirmations.Count));
        }
        _round.Confirmations.Clear();
    }

    /// <param name="reads">The reads of the message that is answered; null if the node was sent none.</param>
    /// <param name="answer">Replies to some of them, or a refusal of the rest.</param>
    private void OnAnswer(List<int>? reads, object answer)
    {
        if (reads is null) return;
        if (answer is BatchProtocol.EntryReplies replies)
        {
            var took = context.Alarms.Now - _began;
            foreach (ref var reply in replies.Replies.AsSpan()) OnReply(reads[reply.Index], replies.Node, reply, took);
        }
        else if (answer is ReplicaProtocol.ReplicaRefused refused)
        {
            foreach (var number in reads) OnReply(number, refused.Node, new(0, refused), TimeSpan.Zero);
        }
    }

    /// <summary>A read that has asked another site stays in the round for that round trip longer.</summary>
    private void HedgeOverdue()
    {
        var waited = context.Alarms.Now - _began;
        var next = TimeSpan.MaxValue;
        for (var number = 0; number < Count; number++)
        {
            if (At(number) is not { Alone: null, Get: { } get }) continue;
            var allowance = _round.AllowanceOf(number);
            var due = context.Timeouts.Hedge + allowance;
            if (allowance == TimeSpan.Zero || due <= waited || due > get.Budget) Continue(number, message: null);
            else if (due < next) next = due;
        }
        if (next != TimeSpan.MaxValue) context.Alarms.SetAt(ref _alarm, _began + next, Self);
    }

    private void OnReply(int number, NodeId from, in BatchProtocol.EntryReply reply, TimeSpan took)
    {
        ref var entry = ref At(number);
        if (entry.Get is not { } get || !_round.OnReplied(number, from)) return;
        var isCounted = entry.Alone is null && reply.Message is null;
        var stored = new StoredReply(reply.Stored, reply.IsHeader);
        var progress = isCounted ? _round.OnState(number, from, stored, reply.IsChanging) : ReadRound.Progress.Differs;
        if (progress == ReadRound.Progress.Waiting) return;
        if (progress == ReadRound.Progress.Differs) Continue(number, reply.Message ?? new StoredAt(from, stored));
        else if (_round.StateOf(number).Decode() is not { } state) Continue(number, message: null);
        else Conclude(number, get, new GetOutcome(GetResult.Done, state, _round.TallyOf(number)), took);
    }

    private void Conclude(int number, ClientProtocol.Get get, GetOutcome outcome, TimeSpan took)
    {
        try
        {
            var reply = ClientRead.Conclude(context, get, outcome, took, _round.StateOf(number).OmittedBytes);
            Outbox.Tell(At(number).Client, reply, Self.Host);
        }
        catch (Exception failure) when (FailureBoundary.Contains(failure))
        {
            AggregateActor.LogFailure(failure);
        }
        End(number);
    }

    /// <summary>Detaches a read from the round if necessary, and passes it a message. If it throws, it ends alone.</summary>
    private void Continue(int number, object? message)
    {
        if (At(number).Get is null) return;
        try
        {
            var read = At(number).Alone ?? Detach(number);
            if (message is null) read.HedgeIfDue();
            else if (message is StoredAt stored) read.OnStored(stored.Node, stored.Reply);
            else read.OnMessage(message);
            if (!read.IsFinished) return;
        }
        catch (Exception failure) when (FailureBoundary.Contains(failure))
        {
            AggregateActor.LogFailure(failure);
        }
        End(number);
    }

    private ClientRead Detach(int number)
    {
        ref var entry = ref At(number);
        var read = entry.Alone =
            new ClientRead(context, _round.PreferenceListOf(number), entry.Quorum, entry.Get!, entry.Client, _began);
        read.Continue(new TaggedRef(Self, number), _round.AskedOf(number));
        foreach (var node in _round.AgreeingOf(number)) read.OnStored(node, _round.StateOf(number));
        return read;
    }

    private void End(int number)
    {
        At(number).Alone?.Stop();
        At(number) = default;
        _round.OnEnded(number);
        _ended++;
    }

    private void ReleaseSlots(int total)
    {
        if (total > _released) slots.Release(total - _released);
        _released = total;
    }

    /// <summary>One read. <c>Get</c> is null once it has ended, and <c>Alone</c> while the round counts its replies.</summary>
    private record struct Entry(ClientProtocol.Get? Get, Quorum Quorum, IActorRef Client, ClientRead? Alone = null);

    private sealed record StoredAt(NodeId Node, StoredReply Reply);
}

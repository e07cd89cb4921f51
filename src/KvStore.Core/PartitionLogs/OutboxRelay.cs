using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Delivers the outbox while this member leads, with one delivery in flight for each destination. A destination that fails is
/// left out for a while, and delays no other. Owned by a <see cref="PartitionLog"/>.
/// </summary>
internal sealed class OutboxRelay(LogMember member, LogLeader leader, LogOptions options, LogOutput output)
{
    private readonly HashSet<PartitionId> _inFlight = [];
    private readonly Dictionary<PartitionId, TimeSpan> _pausedUntil = [];
    private List<OutboxDelivery> _delivered = [];
    private LogCall? _call;
    private PartitionId _first;
    private TimeSpan _retryAt;

    /// <summary>The slot as of which there was nothing more to deliver.</summary>
    private ulong? _takenAt;

    public TimeSpan? NextTick { get; private set; }

    public void OnDelivered(OutboxDelivery delivery, bool isDone, TimeSpan now)
    {
        _inFlight.Remove(delivery.Destination);
        if (isDone) _delivered.Add(delivery);
        else _pausedUntil[delivery.Destination] = now + options.TakeOverAfter / 2;
        _takenAt = null;
    }

    public void OnReply(LogCall call, LogResult result, TimeSpan now)
    {
        if (call != _call) return;
        _call = null;
        if (result.Answer is not List<OutboxDelivery> deliveries)
        {
            (_takenAt, _retryAt) = (null, now + options.ResendAfter);
            return;
        }
        foreach (var delivery in deliveries)
        {
            _inFlight.Add(delivery.Destination);
            _first = new PartitionId((delivery.Destination.Value + 1) % PartitionId.MaxCount);
            output.Effects.Add(new LogEffect.Deliver(delivery));
        }
    }

    public void Advance(in LogView view)
    {
        NextTick = null;
        if (_call is not null || !member.State.Agenda.HasOutbox || !leader.IsLeading) return;
        foreach (var (destination, until) in _pausedUntil)
        {
            if (view.Now < until) NextTick = Times.Earliest(NextTick, until);
            else if (_pausedUntil.Remove(destination)) _takenAt = null;
        }
        if (_takenAt == member.State.Applied.Slot) return;
        if (view.Now < _retryAt)
        {
            NextTick = _retryAt;
            return;
        }
        var take = new Outbox.Take(_delivered, _inFlight.Union(_pausedUntil.Keys).ToHashSet(), _first);
        (_delivered, _takenAt) = ([], member.State.Applied.Slot);
        leader.Calls.Add(_call = new LogCall(take, view.Now + options.LongestPause));
    }
}

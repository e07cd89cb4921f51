using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Delivers the outbox while this member leads, with one delivery in flight for each destination. A destination that fails is
/// left out for a while, and delays no other. Every batch ends with a <see cref="Pickup"/>; if no client causes a batch in time,
/// the relay does. Owned by a <see cref="PartitionLog"/>.
/// </summary>
internal sealed class OutboxRelay(LogMember member, LogOptions options, LogOutput output)
{
    private readonly Dictionary<PartitionId, TimeSpan> _sentAt = [];
    private readonly Dictionary<PartitionId, TimeSpan> _pausedUntil = [];
    private ImmutableDictionary<PartitionId, ulong> _delivered = ImmutableDictionary<PartitionId, ulong>.Empty;
    private IReadOnlyList<OutboxMark> _newest = [];
    private LogCall? _call;
    private PartitionId _first;
    private TimeSpan _retryAt;
    private int _window = OutboxPickup.MaxDeliveries;

    /// <summary>The slot as of which there was nothing more to deliver.</summary>
    private ulong? _pickedUpAt;

    /// <summary>The time at which delivered entries are deleted in a batch of their own.</summary>
    private TimeSpan? _removeAt;

    public TimeSpan? NextTick { get; private set; }

    /// <summary>The size of the outbox at the last pickup.</summary>
    public long Bytes { get; private set; }

    /// <summary>The time at which the oldest delivery in flight was sent; null if there is none.</summary>
    public TimeSpan? DeliveringSince => _sentAt.Count == 0 ? null : _sentAt.Values.Min();

    /// <summary>Whether entries wait for the pickup of the next batch.</summary>
    public bool HasMoreToSend => _sentAt.Count < _window
        && _newest.Any(mark => !HasDelivered(mark) && !IsBusy(mark.Destination));

    public bool HasDelivered(OutboxMark mark) => _delivered.GetValueOrDefault(mark.Destination) >= mark.Sequence;

    /// <summary>Whether a destination has failed recently, or has not replied for <see cref="LogOptions.HoldFor"/>.</summary>
    public bool IsStuck(PartitionId destination, TimeSpan now) =>
        _pausedUntil.ContainsKey(destination) || (_sentAt.TryGetValue(destination, out var at) && now - at >= options.HoldFor);

    public OutboxPickup Pickup(TimeSpan now) => _delivered.IsEmpty && _sentAt.Count + _pausedUntil.Count == 0
        ? OutboxPickup.Initial
        : new OutboxPickup(_delivered, [.. _sentAt.Keys, .. _pausedUntil.Keys], _first, MustRemove: now >= _removeAt)
        {
            Room = _window - _sentAt.Count,
        };

    /// <summary>A batch of this leader was chosen or confirmed.</summary>
    public void OnBatch(BatchEvaluation evaluation, TimeSpan now)
    {
        if (evaluation.PickedUp is not { } result) return;
        _newest = result.Newest;
        Bytes = result.Bytes;
        // A removal that found nothing is repeated only after the next delivery.
        if (evaluation.Batch is not null) _removeAt = now + options.ResendAfter;
        else if (evaluation.Pickup.MustRemove && evaluation.Pickup.Delivered == _delivered) _removeAt = null;
        foreach (var delivery in result.Deliveries)
        {
            _sentAt.Add(delivery.Destination, now);
            _first = new PartitionId((delivery.Destination.Value + 1) % PartitionId.MaxCount);
            output.Effects.Add(new LogEffect.Deliver(delivery));
        }
        _pickedUpAt = HasMoreToSend ? null : member.State.Applied.Slot;
    }

    public void OnDelivered(OutboxDelivery delivery, bool isDone, TimeSpan now)
    {
        if (!_sentAt.Remove(delivery.Destination)) return;
        if (!isDone) _pausedUntil[delivery.Destination] = now + options.TakeOverAfter / 2;
        else
        {
            _delivered = _delivered.SetItem(delivery.Destination, delivery.Entries[^1].Sequence);
            _removeAt ??= now + options.ResendAfter;
        }
        if (HasMoreToSend) _pickedUpAt = null;
    }

    public void OnReply(LogCall call, LogResult result, TimeSpan now)
    {
        if (call != _call) return;
        _call = null;
        if (result.Status != Calls.RequestResult.Done) _retryAt = now + options.ResendAfter;
    }

    public void Advance(LogLeader leader, in LogView view)
    {
        NextTick = null;
        if (_call is not null || !member.State.Agenda.HasOutbox || !leader.IsLeading) return;
        _window = WindowOf(view);
        foreach (var (destination, until) in _pausedUntil)
        {
            if (view.Now < until) NextTick = Times.Earliest(NextTick, until);
            else if (_pausedUntil.Remove(destination)) _pickedUpAt = null;
        }
        // A batch that is in flight or about to begin does the pickup, unless its calls fail first.
        var dueAt = leader.Calls.NextTick is not null ? view.Now + options.ResendAfter
            : _pickedUpAt == member.State.Applied.Slot ? _removeAt
            : view.Now;
        if (dueAt < _retryAt) dueAt = _retryAt;
        if (view.Now >= dueAt) leader.Calls.Add(_call = new LogCall(NoChange.Instance, view.Now + options.LongestPause));
        else NextTick = Times.Earliest(NextTick, dueAt);
    }

    /// <summary>A delivery takes a round of the destination's log, so distant sites need more of them in flight.</summary>
    private static int WindowOf(in LogView view)
    {
        const int MillisecondsPerWindow = 50, MaxWindows = 4;
        var members = view.List.Primaries;
        var round = view.Distances.AllowanceForNearest(members, (members.Length / 2) + 1, view.IsUnsuspected);
        return OutboxPickup.MaxDeliveries * Math.Min(MaxWindows, 1 + ((int)round.TotalMilliseconds / MillisecondsPerWindow));
    }

    private bool IsBusy(PartitionId destination) => _sentAt.ContainsKey(destination) || _pausedUntil.ContainsKey(destination);
}

using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.HandoffStreams;

/// <summary>
/// The source side of one handoff. It has no durable state: after a restart, the receiver requests the stream from its own
/// position and gets a new snapshot. This is safe because writes after the fence are sent to the receiver directly.
/// <para>Owned by the handoff actor; not thread-safe.</para>
/// <para>Invariants: (1) all data comes from a snapshot taken after the source fenced the handoff's epoch; (2) keys are sent in
/// order without gaps; (3) at most one window of batches is unacknowledged; (4) snapshots and reads for an earlier request never
/// enter a batch.</para>
/// </summary>
internal sealed class HandoffSender(HandoffId handoff, HandoffOptions options)
{
    private VersionVector _seen = VersionVector.Empty;
    private ulong _session;
    private ulong _generation;
    private BucketKey? _after;
    private ulong _sent;
    private ulong _acknowledged;
    private bool _hasSnapshot;
    private bool _isReading;
    private bool _isAtEnd;

    /// <summary>The number of unacknowledged batches at which reading pauses, and their size.</summary>
    public (int Batches, int BytesEach) Window { get; set; } = (options.Window, options.BatchBytes);

    /// <summary>Whether the receiver has acknowledged everything.</summary>
    public bool IsComplete => _isAtEnd && _acknowledged == _sent;

    public void OnMessage(HandoffMessage message, List<HandoffEffect> effects)
    {
        Invariant.Check(message.Handoff == handoff);
        switch (message)
        {
            case HandoffMessage.Request request:
                Begin(request, effects);
                break;
            case HandoffMessage.Acknowledge acknowledge when acknowledge.Session == _session:
                OnAcknowledged(acknowledge.Number, effects);
                break;
            case HandoffMessage.Cancel cancel when cancel.Session == _session:
                Stop(effects);
                break;
        }
    }

    /// <summary>Starts reading once the partition is fenced and the snapshot is taken.</summary>
    /// <param name="generation">The generation of the effect that requested the snapshot.</param>
    /// <param name="seen">The replica's watermarks and origins at the time of the snapshot.</param>
    /// <param name="effects">Receives the effects.</param>
    public void OnSnapshot(ulong generation, VersionVector seen, List<HandoffEffect> effects)
    {
        if (generation != _generation || _hasSnapshot)
            return;
        _seen = seen;
        _hasSnapshot = true;
        ReadNext(effects);
    }

    /// <summary>Sends the next keys of the snapshot, in order. <paramref name="isEnd"/> is true if no more follow.</summary>
    public void OnRead(ulong generation, ImmutableArray<HandoffItem> items, bool isEnd, List<HandoffEffect> effects)
    {
        if (generation != _generation || !_isReading)
            return;
        _isReading = false;
        _isAtEnd = isEnd;
        effects.Add(new HandoffEffect.Send(
            handoff.Receiver, new HandoffMessage.Batch(handoff, _session, ++_sent, _after, items, isEnd, _seen)));
        _after = items.IsEmpty ? _after : items[^1].Key;
        ReadNext(effects);
    }

    /// <summary>Stops the handoff because the move has finished or was cancelled.</summary>
    public void Stop(List<HandoffEffect> effects)
    {
        if (_hasSnapshot)
            effects.Add(new HandoffEffect.ReleaseSnapshot(handoff));
        _hasSnapshot = false;
        _isReading = false;
        _session = 0;
        _generation++;
    }

    private void Begin(HandoffMessage.Request request, List<HandoffEffect> effects)
    {
        if (request.Session == _session)
            return;
        Stop(effects);
        _session = request.Session;
        _after = request.After;
        _sent = 0;
        _acknowledged = 0;
        _isAtEnd = false;
        effects.Add(new HandoffEffect.TakeSnapshot(handoff, _generation));
    }

    private void OnAcknowledged(ulong number, List<HandoffEffect> effects)
    {
        _acknowledged = Math.Max(_acknowledged, Math.Min(number, _sent));
        if (IsComplete)
            Stop(effects);
        else
            ReadNext(effects);
    }

    private void ReadNext(List<HandoffEffect> effects)
    {
        if (_isReading || _isAtEnd || !_hasSnapshot || _sent - _acknowledged >= (ulong)Window.Batches)
            return;
        _isReading = true;
        effects.Add(new HandoffEffect.Read(handoff, _generation, _after, Window.BytesEach));
    }
}

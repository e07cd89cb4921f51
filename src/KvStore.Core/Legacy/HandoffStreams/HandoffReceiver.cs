using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.HandoffStreams;

/// <summary>
/// The receiving side of one handoff, which drives the transfer. It requests the stream and stores the batches in order. After a
/// timeout, a lost message or a restart, it requests the stream again from the last durable key.
/// <para>Owned by the handoff actor; not thread-safe. Its progress is stored together with the data.</para>
/// <para>Invariants: (1) saved progress is never ahead of durable data; (2) batches are accepted in order and once each, a batch
/// starts where the previous one ended even across snapshots, and it is stored after the previous one; (3) Filled is emitted only
/// after the last batch is durable; (4) the seen events are those of the first snapshot from which anything was stored, because
/// its keys are not sent again.</para>
/// </summary>
internal sealed class HandoffReceiver(HandoffId handoff, HandoffProgress progress, HandoffOptions options)
{
    private readonly Queue<HandoffEffect.Store> _waiting = [];

    /// <summary>The batches that have overtaken an earlier one, which a link sends in parts if it is large.</summary>
    private readonly Dictionary<ulong, HandoffMessage.Batch> _early = [];
    private HandoffProgress _stored = progress;
    private ulong _session;
    private ulong _received;
    private BucketKey? _last = progress.After;
    private VersionVector? _seen = progress.Seen;
    private bool _isFilled;

    public HandoffId Handoff => handoff;

    /// <summary>
    /// Starts the handoff, or resumes it after a restart. The session number is derived from <paramref name="random"/>.
    /// </summary>
    public void Start(ulong random, List<HandoffEffect> effects)
    {
        if (_stored.IsComplete)
            Finish(effects);
        else
            RequestStream(random, effects);
    }

    public void OnMessage(HandoffMessage message, List<HandoffEffect> effects)
    {
        Invariant.Check(message.Handoff == handoff);
        if (message is not HandoffMessage.Batch batch || batch.Session != _session || _isFilled
            || batch.Number <= _received || batch.Number - _received > (ulong)(options.MaxWindow - _waiting.Count))
            return;
        _early[batch.Number] = batch;
        while (_early.Remove(_received + 1, out var next) && next.After == _last)
            Accept(next, effects);
    }

    private void Accept(HandoffMessage.Batch batch, List<HandoffEffect> effects)
    {
        _received = batch.Number;
        _last = batch.Items.IsEmpty ? _last : batch.Items[^1].Key;
        _seen ??= batch.Seen;
        var progress = new HandoffProgress(_last, batch.IsLast, _seen);
        var store = new HandoffEffect.Store(handoff, batch.Number, batch.After, batch.Items, progress);
        _waiting.Enqueue(store);
        if (_waiting.Count == 1)
            effects.Add(store);
        effects.Add(new HandoffEffect.StartTimer(TimerNumber, options.Timeout));
    }

    /// <summary>
    /// Records that a batch and its progress are durable. For any batch but the last, it suffices that the driver has it in an
    /// open table, and replaces this receiver if that table is lost.
    /// </summary>
    public void OnStored(ulong session, ulong number, HandoffProgress progress, List<HandoffEffect> effects)
    {
        if (session != _session)
            return;
        Invariant.Check(_waiting.TryDequeue(out var store) && store.Number == number);
        _stored = progress;
        effects.Add(new HandoffEffect.Send(handoff.Source, new HandoffMessage.Acknowledge(handoff, session, number)));
        if (progress.IsComplete)
            Finish(effects);
        else if (_waiting.TryPeek(out var next))
            effects.Add(next);
    }

    /// <summary>The current session number, to be passed to <c>OnStored</c>.</summary>
    public ulong Session => _session;

    /// <summary>Handles the expiry of a requested timer.</summary>
    public void OnTimer(ulong number, ulong random, List<HandoffEffect> effects)
    {
        if (number == TimerNumber && !_isFilled && _waiting.Count == 0)
            RequestStream(random, effects);
        else if (number == TimerNumber && !_isFilled)
            effects.Add(new HandoffEffect.StartTimer(TimerNumber, options.Timeout));
    }

    /// <summary>Aborts the handoff because the move was cancelled.</summary>
    public void Cancel(List<HandoffEffect> effects)
    {
        effects.Add(new HandoffEffect.Send(handoff.Source, new HandoffMessage.Cancel(handoff, _session)));
        _session = 0;
    }

    /// <summary>Changes with each session and each batch, so that older timers are ignored.</summary>
    private ulong TimerNumber => unchecked(_session + _received);

    private void RequestStream(ulong random, List<HandoffEffect> effects)
    {
        _session = random | 1;
        _received = 0;
        _waiting.Clear();
        _early.Clear();
        (_last, _seen) = (_stored.After, _stored.Seen);
        effects.Add(new HandoffEffect.Send(handoff.Source, new HandoffMessage.Request(handoff, _session, _stored.After)));
        effects.Add(new HandoffEffect.StartTimer(TimerNumber, options.Timeout));
    }

    private void Finish(List<HandoffEffect> effects)
    {
        if (_isFilled)
            return;
        _isFilled = true;
        effects.Add(new HandoffEffect.Filled(handoff, _seen ?? VersionVector.Empty));
    }
}

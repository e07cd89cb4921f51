using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Hints;
using KvStore.Node.Membership;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Runs one batch: reads from R primaries if necessary, has the local replica run the commands, replicates the change, and
/// replies to all callers after W acknowledgments. It performs the effects of a <see cref="GetOperation"/> and then of a
/// <see cref="PutOperation"/>.
/// <para>A child of the leader, which it notifies when the callers have their replies. It stops when every primary has the change
/// or a hint.</para>
/// </summary>
public sealed class QuorumBatch : UntypedActor
{
    private readonly RequestContext _context;
    private readonly CommandBatch _batch;
    private readonly Quorum _quorum;
    private readonly TimeSpan _deadline;
    private readonly List<PutEffect> _effects = [];
    private readonly TimeSpan _began = Now;
    private readonly bool _reads;
    private PreferenceList _plan;
    private BatchRead? _reading;
    private PutOperation? _put;
    private TimeSpan? _readAt;
    private TimeSpan _sentAt;
    private NodeId _refusedBy;
    private Alarm? _hedge;
    private Alarm? _timeout;
    private bool _isAnswered;
    private bool _changesNothing;

    public QuorumBatch(RequestContext context, PreferenceList plan, CommandBatch batch, bool reads)
    {
        (_context, _plan, _batch, _reads, _quorum) =
            (context, plan, batch, reads, Leader.QuorumOf(batch.Bucket, _began - context.StartedAt));
        foreach (var call in batch.Calls) _deadline = call.Deadline > _deadline ? call.Deadline : _deadline;
    }

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private TimeSpan Rest =>
        _deadline - Now is var rest && rest > TimeSpan.FromMilliseconds(1) ? rest : TimeSpan.FromMilliseconds(1);

    public static Props Props(RequestContext context, PreferenceList plan, CommandBatch batch, bool reads) =>
        Akka.Actor.Props.CreateBy(new RequestProducer<QuorumBatch>(() => new QuorumBatch(context, plan, batch, reads)));

    protected override void PreStart()
    {
        if (_reads)
        {
            _readAt = Now;
            _reading = new BatchRead(_context, _plan, _quorum, _batch, Self);
            OnReading();
        }
        else
        {
            Write();
        }
    }

    protected override void PostStop()
    {
        _reading?.Stop();
        _context.Alarms.Cancel(_hedge);
        _context.Alarms.Cancel(_timeout);
        // After a failure the callers time out, and the leader continues with the next batch.
        if (!_isAnswered) Context.Parent.Tell(new Ended(_batch, IsDone: false, ReadAt: null));
    }

    protected override void OnReceive(object message)
    {
        if (message is Tagged read)
        {
            // A primary may reply after the read quorum was reached.
            if (_reading is null) return;
            _reading.On(read);
            OnReading();
            return;
        }
        switch (message)
        {
            case ReplicaActor.ReplicaMinted m:
                _changesNothing = _batch.States.IsEmpty;
                if (_changesNothing) Tell(_readAt);
                else _put!.OnMinted(m.Dot, m.Set, _effects);
                break;
            case ReplicaProtocol.ReplicaStored m:
                // The replica's final message for a batch that changes nothing.
                if (_changesNothing) Context.Stop(Self);
                else _put!.OnAck(m.Node, m.Durable, _effects);
                break;
            case ReplicaProtocol.ReplicaRefused m:
                _refusedBy = m.Node;
                _put!.OnRefused(m.Node, m.Refusal, m.Epoch, _effects);
                break;
            case CurrentRing.RingChanged m:
                OnRing(m.Ring);
                break;
            case Alarm alarm:
                if (alarm == _hedge) _put!.OnHedge(_effects);
                else if (alarm == _timeout) _put!.OnTimeout(_effects);
                break;
            default:
                Unhandled(message);
                break;
        }
        Perform();
    }

    private void OnReading()
    {
        _reading!.GoOn(Rest);
        if (_reading.Outcome is not { } outcome) return;
        _reading.Stop();
        _plan = _reading.Plan;
        _reading = null;
        if (outcome == CommandFailure.None) Write();
        else Fail(CommandResult.NotDone, outcome);
    }

    private void Write()
    {
        // The read phase may have seen a ring in which this node, which is leaving, is not responsible for the keys.
        if (!_plan.IsPrimary(_context.Self) && !_plan.Fallbacks.Contains(_context.Self))
        {
            Fail(CommandResult.NotDone, CommandFailure.StaleRing);
            return;
        }
        _sentAt = Now;
        _put = new PutOperation(_context.Self, _plan, _quorum, _context.IsReachable, Rest, _context.Timeouts.Replica)
        {
            PrimariesFirst = true,
        };
        _put.Start(_effects);
        Perform();
    }

    /// <summary>
    /// Continues under the newer ring, unless the bucket was dropped or emptied meanwhile: its old data must not reach the
    /// current bucket.
    /// </summary>
    private void OnRing(Ring ring)
    {
        if (ring.Buckets.Admits(_batch.Bucket.Name, _plan.Epoch))
            _put!.OnPlan(ring.PreferenceList(_plan.Partition, _quorum.N), _effects);
        else _put!.OnTimeout(_effects);
    }

    private void Perform()
    {
        for (var i = 0; i < _effects.Count; i++) Perform(_effects[i]);
        _effects.Clear();
    }

    private void Perform(PutEffect effect)
    {
        switch (effect)
        {
            case PutEffect.Mint mint:
                _context.ReplicaOf(_context.Self, _plan.Partition, mint.Epoch)
                    .Tell(new ReplicaActor.RunBatch(mint.Epoch, _plan.Partition, _batch));
                break;
            case PutEffect.Send send:
                _context.ReplicaOf(send.Node, _plan.Partition, send.Epoch).Tell(
                    new ReplicaProtocol.StoreReplica(
                        send.Epoch, _plan.Partition, _batch.States[0].Key, _batch.States[0].Set, send.FallbackFor, Rest)
                    {
                        Answers = _batch.Answers,
                        Others = _batch.States[1..],
                        OnlyRemoves = !_batch.MayStoreValue,
                    });
                break;
            case PutEffect.StartTimer timer:
                _context.Alarms.Set(ref _timeout, timer.After, Self);
                break;
            case PutEffect.StartHedgeTimer timer:
                _context.Alarms.Set(ref _hedge, timer.After, Self);
                break;
            case PutEffect.Reply reply:
                Answer(reply.Outcome);
                break;
            case PutEffect.RefreshRing refresh:
                _context.RingOwner.Tell(new RingCommands.AwaitEpoch(_refusedBy, refresh.AtLeast));
                break;
            case PutEffect.LeaveHint hint:
                foreach (var (key, set) in _batch.States)
                    _context.Hints.Tell(new HintActor.KeepHint(hint.Primary, _plan.Partition, key, set.ValueBytes()));
                break;
            case PutEffect.MarkDirty dirty:
                _context.AntiEntropy.Tell(new AntiEntropyActor.MarkDirty(_plan.Partition, dirty.Primary));
                break;
            case PutEffect.Finish:
                Context.Stop(Self);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void Answer(PutOutcome outcome)
    {
        if (outcome.Result == PutResult.Done)
            Tell(outcome.Tally.Primaries >= _quorum.Among(_plan.Primaries.Length).R ? _sentAt : null);
        else Tell(outcome.Result == PutResult.NotDone ? CommandResult.NotDone : CommandResult.Unknown, FailureOf(outcome));
    }

    private static CommandFailure FailureOf(PutOutcome outcome) => outcome.Refusal switch
    {
        Refusal.TooLarge => CommandFailure.TooLarge,
        Refusal.StaleEpoch => CommandFailure.StaleRing,
        Refusal.NotReady or Refusal.Busy when outcome.Result == PutResult.NotDone => CommandFailure.Unreachable,
        _ => CommandFailure.TooFewPrimaries,
    };

    private void Fail(CommandResult result, CommandFailure failure)
    {
        Tell(result, failure);
        Context.Stop(Self);
    }

    /// <summary>Sends each caller the result of its command.</summary>
    private void Tell(TimeSpan? readAt)
    {
        if (_isAnswered) return;
        foreach (var call in _batch.Calls) ((LeaderCall)call).Tell();
        OnAnswered(CommandResult.Done, readAt);
    }

    private void Tell(CommandResult result, CommandFailure failure)
    {
        if (_isAnswered) return;
        foreach (var call in _batch.Calls) ((LeaderCall)call).Tell(result, _batch.FailureOf(call, failure));
        OnAnswered(result, readAt: null);
    }

    private void OnAnswered(CommandResult result, TimeSpan? readAt)
    {
        _isAnswered = true;
        RequestCounters.OnBatch(result, Now - _began);
        Context.Parent.Tell(new Ended(_batch, result == CommandResult.Done, readAt));
    }

    /// <summary>To the parent: the callers have their replies, and the next batch on these keys may start.</summary>
    /// <param name="Batch">The batch.</param>
    /// <param name="IsDone">Whether its change, if any, was acknowledged.</param>
    /// <param name="ReadAt">The send time of the read or write that R primaries answered, or null if there is none. The leader
    /// may skip the quorum read of these keys for a short time after it.</param>
    internal sealed record Ended(CommandBatch Batch, bool IsDone, TimeSpan? ReadAt) : ILocalMessage;
}

using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// Removes one replica's deleted and expired keys. A <see cref="ReapPass"/> reads the due index page by page and runs a
/// <see cref="ReapRound"/> for each batch, until nothing is due or a primary does not reply. Also responds to the rounds of the
/// other primaries. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) one pass and one round run at a time; (2) the index is only advisory: the record decides, and a scan
/// adds missing entries unless the index is known to be complete; (3) no round is started or responded to while removals wait for
/// the disk, so the slowest primary sets the pace.</para>
/// </summary>
internal sealed class ReplicaReaping(IUpkeepRequests host, AntiEntropySettings settings)
{
    private readonly Queue<Action> _afterRemovals = new();
    private IActorRef _replyTo = ActorRefs.Nobody;
    private ReapPass? _pass;
    private ReapRound? _round;
    private byte[]? _nextPage;
    private bool _isIndexComplete;
    private int _removing;

    /// <summary>Learns of each pass that has read all due keys.</summary>
    public ReplicaClosing? Closing { get; init; }

    /// <summary>Begins a pass; <see cref="Ended"/> follows.</summary>
    public void Begin(Start start)
    {
        if (_pass is not null)
        {
            start.ReplyTo.Tell(new Ended(host.Partition, 0, _pass.Waiting));
            return;
        }
        _pass = new ReapPass(host.Now.WallMilliseconds);
        _replyTo = start.ReplyTo;
        if (_isIndexComplete) ReadIndex(_pass, from: null);
        else Scan(_pass, from: null);
    }

    /// <param name="isIndexComplete">Whether the index has its mark. Old releases and damage leave it without.</param>
    public void OnOpened(bool isIndexComplete) => _isIndexComplete = isIndexComplete;

    /// <summary>Makes the next pass begin with a scan, because the index lacks an entry.</summary>
    public void DistrustIndex()
    {
        _isIndexComplete = false;
        host.MarkDueIndex(isComplete: false);
    }

    /// <summary>Ends the pass and drops pending proposals, when the replica stops, reopens or deletes a bucket.</summary>
    public void Abort()
    {
        _afterRemovals.Clear();
        End();
    }

    /// <summary>Replies to another primary with the proposed keys that have the same state here and can be reaped.</summary>
    public void OnProposed(ReplicaProtocol.AskReap ask, IActorRef requester) => AfterRemovals(() =>
    {
        var agreed = new List<BucketKey>();
        Read(ask.Keys, static proposed => proposed.Key, (proposed, state) =>
        {
            if (state.Hash == proposed.Hash && CanReap(proposed.Key, state)) agreed.Add(proposed.Key);
        }, () => requester.Tell(new ReplicaProtocol.ReapAgreed(host.Self, host.Partition, [.. agreed])));
    });

    /// <summary>Reaps the keys on which all primaries agreed.</summary>
    public void OnCommitted(ReplicaProtocol.CommitReap commit) => Reap(commit.Epoch, commit.Keys);

    private bool CanReap(BucketKey key, SiblingSet state)
    {
        // An image has the key. It is then deleted and reaped without the receiver, which is no primary yet and keeps the value.
        return !host.MayBeInImage && host.Replica.CanReap(key, state, host.Now);
    }

    private void Scan(ReapPass pass, byte[]? from) => host.ListDue(dueBy: null, from, page =>
    {
        if (pass != _pass) return;
        if (page.Entries.Count > 0) host.AddDue(page.Entries, () => OnScanned(pass, page.Next));
        else OnScanned(pass, page.Next);
    });

    private void OnScanned(ReapPass pass, byte[]? next)
    {
        if (pass != _pass) return;
        if (next is not null)
        {
            Scan(pass, next);
            return;
        }

        // Damage ends a scan early too. Its healing deletes the mark, and reopens the replica.
        _isIndexComplete = true;
        host.MarkDueIndex(isComplete: true);
        ReadIndex(pass, from: null);
    }

    private void ReadIndex(ReapPass pass, byte[]? from) => host.ListDue(pass.DueBy, from, page =>
    {
        if (pass != _pass) return;
        _nextPage = page.Next;
        Read(page.Entries, static entry => entry.Key, (entry, state) => Check(pass, entry, state), () => Continue(pass));
    });

    private void Check(ReapPass pass, DueKey entry, SiblingSet state)
    {
        var actual = DueKey.Of(entry.Key, state);
        if (actual == entry)
        {
            pass.Add(entry.Key, state, CanReap(entry.Key, state));
            pass.NoteUncovered(state, host.Replica.Seen);
        }
        // A store in flight may just have written this entry.
        else if (pass == _pass && !host.Replica.IsStoring(entry.Key))
        {
            host.RemoveDue(entry);
            if (actual is { } moved) host.AddDue([moved]);
        }
    }

    private void Continue(ReapPass pass) => AfterRemovals(() =>
    {
        if (pass != _pass) return;
        if (pass.TakeBatch() is { Count: > 0 } batch) Propose(batch);
        else if (_nextPage is { } next) ReadIndex(pass, next);
        else
        {
            End();
            Closing?.OnPass(pass);
        }
    });

    private void Propose(List<KeyHash> batch)
    {
        var round = _round = new ReapRound(host.Replica.Fence, host.OtherPrimaries, batch);
        host.StartTimer(this, settings.Timeout, () =>
        {
            if (round != _round) return;
            host.ClearPendingRequests();
            End();
        });
        Run(round, round.Start);
    }

    /// <summary>A round can end before all primaries have replied. A late reply must not count for the next round.</summary>
    private void OnAnswer(ReapRound round, object answer)
    {
        if (round != _round) return;
        if (answer is ReplicaProtocol.ReapAgreed agreed) Run(round, effects => round.OnAgreed(agreed.Node, agreed.Keys, effects));
        else End();
    }

    private void Run(ReapRound round, Action<List<ReapEffect>> step)
    {
        var effects = new List<ReapEffect>();
        step(effects);
        foreach (var effect in effects) Perform(round, effect);
    }

    private void Perform(ReapRound round, ReapEffect effect)
    {
        switch (effect)
        {
            case ReapEffect.Propose ask:
                host.Ask(
                    ask.Node, new ReplicaProtocol.AskReap(ask.Epoch, host.Partition, [.. ask.Keys]),
                    answer => OnAnswer(round, answer));
                break;
            case ReapEffect.Reap reap:
                Reap(host.Replica.Fence, reap.Keys);
                break;
            case ReapEffect.Commit commit:
                host.Send(commit.Node, new ReplicaProtocol.CommitReap(commit.Epoch, host.Partition, [.. commit.Keys]));
                break;
            case ReapEffect.End end:
                _round = null;
                host.StopTimer(this);
                _pass!.OnRoundEnded(end.Reaped);
                Continue(_pass);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void End()
    {
        if (_pass is { } pass) _replyTo.Tell(new Ended(host.Partition, pass.Reaped, pass.Waiting));
        _pass = null;
        _round = null;
        _replyTo = ActorRefs.Nobody;
    }

    /// <summary>Reads the state of each item's key. Keys whose state the replica cannot determine are omitted.</summary>
    private void Read<T>(IReadOnlyList<T> items, Func<T, BucketKey> keyOf, Action<T, SiblingSet> found, Action done)
    {
        var waiting = items.Count;
        foreach (var item in items)
        {
            var call = host.Call(answer =>
            {
                if (answer is ReplicaEffect.Answered { Answer: { Kind: ReadReplyKind.Found or ReadReplyKind.NotFound } read })
                    found(item, read.Set);
                if (--waiting == 0) done();
            });
            host.Replica.OnRead(call, host.Replica.Fence, keyOf(item), host.Now, host.Effects);
        }
        if (items.Count == 0) done();
    }

    private void Reap(RingEpoch epoch, IEnumerable<KeyHash> keys)
    {
        foreach (var (key, hash) in keys)
        {
            _removing++;
            host.Replica.OnReap(host.Call(OnRemoved), epoch, key, hash, host.Now, host.Effects);
        }
    }

    private void OnRemoved(ReplicaEffect answer)
    {
        _removing--;
        while (_removing == 0 && _afterRemovals.TryDequeue(out var next)) next();
    }

    private void AfterRemovals(Action action)
    {
        if (_removing == 0) action();
        else _afterRemovals.Enqueue(action);
    }

    /// <summary>Starts a pass in this partition. The reply is <see cref="Ended"/>.</summary>
    public sealed record Start(PartitionId Partition, IActorRef ReplyTo) : ILocalMessage;

    /// <summary>
    /// The result of a pass: the number of keys that all primaries agreed to reap, and the number of due keys that remain.
    /// </summary>
    public sealed record Ended(PartitionId Partition, int Reaped, int Waiting) : ILocalMessage;
}

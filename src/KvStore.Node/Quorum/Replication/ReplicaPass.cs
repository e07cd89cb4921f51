using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Wire;
using static KvStore.Wire.BatchProtocol;

namespace KvStore.Node.Replication;

/// <summary>
/// What replicas share while one actor handles one message: a reading of the clock, one message to storage, and one message to
/// each requester. Owned by a shard or a worker; not thread-safe.
/// <para>Invariants: (1) messages to storage are sent before replies, so what a requester then asks of storage follows them;
/// (2) the replies to one request keep their order; (3) an <see cref="EntryReplies"/> has at most <see cref="MaxEntries"/>
/// replies with <see cref="MaxReplyBytes"/> of states, or a single reply.</para>
/// </summary>
internal sealed class ReplicaPass(NodeId self, StorageOutbox storage, NodeClock clock, ILoggingAdapter log, bool mayBlock)
{
    public const int MaxReplyBytes = 64 << 10;

    /// <summary>The number of batches whose replies are collected at a time. It keeps their linear search short.</summary>
    private const int MaxBatches = 64;

    private readonly StorageOutbox _storage = storage;
    private readonly MessageBatcher _outbox = new();
    private readonly List<(IActorRef To, object Reply)> _loneReplies = [];
    private readonly List<BatchReplies> _batches = [];
    private int _usedBatches;
    private ClockReading _time;
    private bool _hasTime;

    /// <summary>Whether the actor is a worker, which may run scripts and wait for the disk.</summary>
    public bool MayBlock => mayBlock;

    /// <summary>The time of this pass. A worker's pass may be long, so it reads the clock each time.</summary>
    public ref readonly ClockReading Time
    {
        get
        {
            if (!_hasTime)
            {
                _time = clock.Read();
                _hasTime = !mayBlock;
            }
            return ref _time;
        }
    }

    /// <summary>After a state was too large, so many further reads look up their size first, which saves copies.</summary>
    public int ReadsToMeasure { get; set; }

    public StorageOutbox Storage => _storage;

    public void DiscardTime() => _hasTime = false;

    public void TellStorage(object message) => _storage.Add(message);

    public void Reply(Requester to, object reply)
    {
        var answer = (reply as ReplicaProtocol.ReplicaRead)?.Answer;
        if (to.IsEntry && answer is { IsOnlyRecord: true })
        {
            ReplyWithState(to, answer.Set.Encoded.Bytes, isChanging: false);
            return;
        }
        var bytes = answer is null ? 0 : SiblingSetCodec.MaxSize(answer.Set);
        if (!to.Accepts(bytes)) RefuseRead(to, bytes);
        else if (to.IsEntry) Add(to.ReplyTo, new EntryReply(to.Index, reply), bytes);
        else
        {
            _loneReplies.Add((to.ReplyTo, reply));
            FlushIfLarge(bytes);
        }
    }

    /// <summary>Replies to an entry of <see cref="ReadKeys"/> with an encoded state, or its header if that suffices.</summary>
    public void ReplyWithState(Requester to, ReadOnlyMemory<byte> stored, bool isChanging)
    {
        var headerLength = to.AcceptsHeader ? StateHeader.LengthIn(stored.Span) : 0;

        // A slice would keep the whole value in memory, where no limit counts it.
        var reply = headerLength > 0 ? new StoredReply(stored[..headerLength].ToArray(), IsHeader: true) : new(stored);
        Reply(to, reply, isChanging);
    }

    /// <summary>Replies to an entry of <see cref="ReadKeys"/>.</summary>
    public void Reply(Requester to, StoredReply stored, bool isChanging)
    {
        var length = stored.Bytes.Length;
        var reply = new EntryReply(to.Index, Message: null, stored.Bytes) { IsChanging = isChanging, IsHeader = stored.IsHeader };
        if (to.Accepts(length)) Add(to.ReplyTo, reply, length);
        else RefuseRead(to, length);
    }

    /// <summary>Sends what has been collected, and discards the reading of the clock.</summary>
    public void Flush()
    {
        DiscardTime();
        _storage.Flush();
        foreach (var (to, reply) in _loneReplies) Send(to, reply);
        _loneReplies.Clear();
        for (var i = 0; i < _usedBatches; i++)
        {
            var batch = _batches[i];
            Send(batch.To!, new EntryReplies(self, [.. batch.Replies]));
            batch.Replies.Clear();
            batch.To = null;
            batch.Bytes = 0;
        }
        _usedBatches = 0;
        _outbox.Flush();
    }

    public void RefuseRead(Requester to, long bytes)
    {
        ReadsToMeasure = MaxEntries;
        Reply(to, new ReplicaProtocol.ReplicaRefused(self, Refusal.TooLarge, RingEpoch.None) { Bytes = (int)bytes });
    }

    /// <summary>An address may encode a large reply at once. If that fails, only this reply is lost.</summary>
    private void Send(IActorRef to, object reply)
    {
        try
        {
            _outbox.Tell(to, reply, ActorRefs.NoSender);
        }
        catch (Exception failure) when (!KvSupervision.IsInvariantFailure(failure))
        {
            log.Error(failure, "A replica's reply could not be sent. Its request continues with other replicas, or times out");
        }
    }

    private void FlushIfLarge(long bytes)
    {
        // One pass can answer all the reads that arrived while the node was frozen, each with its own copy of a large value.
        if (bytes > MaxReplyBytes) Flush();
    }

    private void Add(IActorRef to, in EntryReply reply, long bytes)
    {
        var batch = BatchOf(to);
        if (batch.Replies.Count == MaxEntries || (batch.Bytes + bytes > MaxReplyBytes && batch.Replies.Count > 0))
        {
            Flush();
            batch = BatchOf(to);
        }
        batch.Replies.Add(reply);
        batch.Bytes += bytes;
        FlushIfLarge(bytes);
    }

    private BatchReplies BatchOf(IActorRef to)
    {
        for (var i = _usedBatches - 1; i >= 0; i--)
        {
            if (ReferenceEquals(_batches[i].To, to)) return _batches[i];
        }
        if (_usedBatches == MaxBatches) Flush();
        if (_usedBatches == _batches.Count) _batches.Add(new BatchReplies());
        var batch = _batches[_usedBatches++];
        batch.To = to;
        return batch;
    }

    private sealed class BatchReplies
    {
        public IActorRef? To { get; set; }

        public List<EntryReply> Replies { get; } = [];

        public long Bytes { get; set; }
    }
}

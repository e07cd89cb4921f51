using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace KvStore.Core.Links;

/// <summary>
/// The bounded queue of messages to one peer. Messages are sent immediately while the link is idle, and are buffered into batches
/// while the window is full.
/// <para>Owned by the <see cref="PeerLink{TAsk}"/>; not thread-safe.</para>
/// <para>Invariants: (1) no request is admitted while the window of pending entries is full, and at most
/// <see cref="LinkOptions.MaxBytes"/> are queued or in flight; (2) nothing is buffered for longer than
/// <see cref="LinkOptions.MaxGather"/>, so a lost acknowledgment delays the link but does not stall it; (3) a request ends
/// exactly once, by its last reply, failure or expiry; (4) a large message delays a small one by at most one part.</para>
/// </summary>
/// <param name="options">The limits and timing.</param>
/// <param name="restarts">The number of times that this process has lost the link's state. It keeps sequence numbers unique
/// within the process, so that a late reply cannot match another request.</param>
internal sealed class OutboundQueue<TAsk>(LinkOptions options, uint restarts)
{
    private readonly Queue<LinkItem> _unsplit = new();
    private readonly Queue<LinkItem> _parts = new();
    private readonly Queue<(ulong Number, int Bytes, int Parts)> _inFlight = new();
    private readonly Dictionary<ulong, Waiting> _asks = [];
    private readonly ImmutableArray<LinkItem>.Builder _batch = ImmutableArray.CreateBuilder<LinkItem>(0);
    private ulong _lastNumber = (ulong)restarts << 40;
    private ulong _lastCorrelation = (ulong)restarts << 40;
    private ulong _oldestCorrelation = (ulong)restarts << 40;
    private ulong _lastParts = (ulong)restarts << 40;
    private long _queuedBytes;
    private int _unsplitBytes;
    private long _inFlightBytes;
    private TimeSpan? _lingeringSince;
    private int _partsInFlight;
    private long _batchWindow = options.MaxInFlight, _partWindow = options.MaxInFlight, _askWindow = options.MaxAsks;

    /// <summary>The link's round trip, with which its windows grow.</summary>
    public TimeSpan RoundTrip
    {
        get;
        set
        {
            if (field == value)
                return;
            field = value;
            _batchWindow = (long)options.MaxInFlight * LinkWindow.Scale(value, milliseconds: 0.25, most: 1024);
            // Parts fill the socket's queue, in which a small message cannot pass them.
            _partWindow = (long)options.MaxInFlight * LinkWindow.Scale(value, milliseconds: 10, most: 8);
            _askWindow = (long)options.MaxAsks * LinkWindow.Scale(value, milliseconds: 10, most: 4);
        }
    }

    /// <summary>The number of entries that await a reply.</summary>
    public int Asks { get; private set; }

    /// <summary>The time at which the oldest pending request was queued; null if there is none.</summary>
    public TimeSpan? OldestAskAt
    {
        get
        {
            if (Asks == 0)
                _oldestCorrelation = _lastCorrelation + 1;
            for (; _oldestCorrelation <= _lastCorrelation; _oldestCorrelation++)
            {
                if (_asks.TryGetValue(_oldestCorrelation, out var oldest))
                    return oldest.QueuedAt;
            }

            return null;
        }
    }

    public bool IsEmpty => _unsplit.Count == 0 && _parts.Count == 0;

    public bool HasRoom(int bytes) => _queuedBytes + _inFlightBytes + bytes + LinkItem.Overhead <= options.MaxBytes;

    public bool HasRoomForAsk(int bytes) => Asks < _askWindow && HasRoom(bytes);

    public void Ask(TAsk ask, TimeSpan now, TimeSpan due, ReadOnlyMemory<byte> body, int entries)
    {
        var item = LinkItem.Of(LinkItemKind.Ask, ++_lastCorrelation, due, body, entries);
        _asks.Add(item.Correlation, new Waiting { Ask = ask, QueuedAt = now, Due = due, Open = item.Weight });
        Asks += item.Weight;
        Enqueue(item);
    }

    public void Enqueue(in LinkItem item)
    {
        if (item.Body.Length <= options.MaxBatchBytes)
        {
            _unsplit.Enqueue(item);
            _unsplitBytes += item.Size;
            _queuedBytes += item.Size;
            return;
        }

        var id = ++_lastParts;
        for (var offset = 0; offset < item.Body.Length; offset += options.MaxBatchBytes)
        {
            var length = Math.Min(options.MaxBatchBytes, item.Body.Length - offset);
            var bytes = item.Body.Slice(offset, length);
            var part = offset + length < item.Body.Length
                ? new LinkItem(LinkItemKind.Part, id, item.Due, 0, offset, bytes)
                : item with { PartsOf = id, Offset = offset, Body = bytes };
            _parts.Enqueue(part);
            _queuedBytes += part.Size;
        }
    }

    /// <summary>
    /// Returns the next batch with its number and whether it requests an acknowledgment, or null if nothing may be sent now.
    /// </summary>
    public (ulong Number, bool WantsAck, ImmutableArray<LinkItem> Items)? Next(TimeSpan now, ref int expired)
    {
        while (!IsEmpty)
        {
            if (!MaySend(now))
            {
                _lingeringSince ??= now;
                return null;
            }

            var parts = _parts.Count > 0 && (_partsInFlight < _partWindow || MustSend(now)) ? 1 : 0;
            var items = Take(now, parts, ref expired, out var bytes);
            if (items.IsEmpty)
                continue;
            _inFlight.Enqueue((++_lastNumber, bytes, parts));
            _partsInFlight += parts;
            _inFlightBytes += bytes;
            return (_lastNumber, WantsAck(parts), items);
        }

        _lingeringSince = null;
        return null;
    }

    /// <summary>The time at which buffered messages must be sent; null if none are buffered.</summary>
    public TimeSpan? LingerUntil => _lingeringSince + options.MaxGather;

    /// <summary>
    /// Records that the peer has received every batch up to this number. Returns whether any was newly acknowledged.
    /// </summary>
    public bool OnAcknowledged(ulong number)
    {
        var before = _inFlight.Count;
        while (_inFlight.TryPeek(out var first) && first.Number <= number)
        {
            _inFlightBytes -= _inFlight.Dequeue().Bytes;
            _partsInFlight -= first.Parts;
        }
        return _inFlight.Count < before;
    }

    /// <summary>Marks some entries of a request as answered, or all for 0. Returns false if it is no longer pending.</summary>
    public bool TryAnswer(ulong correlation, int entries, out TAsk? ask)
    {
        var found = End(correlation, out var waiting);
        ask = waiting.Ask;
        if (entries > 0 && entries < waiting.Open)
        {
            waiting.Open -= entries;
            _asks.Add(correlation, waiting);
            Asks += waiting.Open;
        }

        return found;
    }

    /// <summary>Removes the expired requests and returns their number. Requesters detect the timeout themselves.</summary>
    public int Expire(TimeSpan now)
    {
        var overdue = _asks.Where(ask => ask.Value.Due <= now).Select(ask => ask.Key).ToList();
        overdue.ForEach(correlation => End(correlation, out _));
        return overdue.Count;
    }

    /// <summary>
    /// Handles a broken connection. Sent requests fail, because they or their replies may be lost. Split messages are discarded,
    /// and the others stay queued for the next connection.
    /// </summary>
    public void Break(List<LinkEffect<TAsk>> effects)
    {
        _inFlight.Clear();
        _inFlightBytes = 0;
        _partsInFlight = 0;
        Fail(ask => ask.Sent, effects);
        foreach (var part in _parts)
        {
            _queuedBytes -= part.Size;
            if (part.Kind == LinkItemKind.Ask && End(part.Correlation, out var ask))
                effects.Add(new LinkEffect<TAsk>.Failed(ask.Ask, WasSent: false, ask.Open));
        }

        _parts.Clear();
    }

    /// <summary>
    /// Handles a new peer process. Queued replies are discarded, because they could match its requests with the same numbers.
    /// </summary>
    public void OnPeerReplaced(List<LinkEffect<TAsk>> effects)
    {
        Break(effects);
        for (var left = _unsplit.Count; left > 0; left--)
        {
            var item = _unsplit.Dequeue();
            if (item.Kind != LinkItemKind.Answer)
            {
                _unsplit.Enqueue(item);
                continue;
            }

            _unsplitBytes -= item.Size;
            _queuedBytes -= item.Size;
        }
    }

    /// <summary>Discards all messages and fails all requests, because no connection is expected soon.</summary>
    public void Clear(List<LinkEffect<TAsk>> effects)
    {
        Break(effects);
        _unsplit.Clear();
        _unsplitBytes = 0;
        _queuedBytes = 0;
        _lingeringSince = null;
        Fail(_ => true, effects);
    }

    private bool MaySend(TimeSpan now) =>
        (_inFlight.Count < _batchWindow && (_unsplit.Count > 0 || _partsInFlight < _partWindow)) || MustSend(now);

    private bool MustSend(TimeSpan now) =>
        _unsplitBytes >= options.MaxBatchBytes || _unsplit.Count >= options.MaxBatchItems || LingerUntil <= now;

    /// <summary>A long link asks before its windows are full, so that it does not stop for a round trip.</summary>
    private bool WantsAck(int parts) => _inFlight.Count >= options.MaxInFlight
        && (_inFlight.Count >= _batchWindow || parts > 0 || _lastNumber % (ulong)options.MaxInFlight == 0);

    /// <summary>Dequeues small messages up to the batch limits, and at most one part of a large message.</summary>
    private ImmutableArray<LinkItem> Take(TimeSpan now, int parts, ref int expired, out int bytes)
    {
        var items = _batch;
        items.Capacity = Math.Min(options.MaxBatchItems, _unsplit.Count) + parts;
        bytes = 0;
        while (items.Count < options.MaxBatchItems && _unsplit.TryPeek(out var item)
            && (bytes == 0 || bytes + item.Size <= options.MaxBatchBytes))
        {
            _unsplit.Dequeue();
            _unsplitBytes -= item.Size;
            _queuedBytes -= item.Size;
            if (item.Due <= now)
                expired += item.Weight;
            else
                Add(items, item, ref bytes);
            if (item.Kind == LinkItemKind.Ask)
                MarkSent(item.Correlation, isExpired: item.Due <= now);
        }

        if (parts > 0 && _parts.TryDequeue(out var part))
        {
            _queuedBytes -= part.Size;
            Add(items, part, ref bytes);
            if (part.Kind == LinkItemKind.Ask)
                MarkSent(part.Correlation, isExpired: false);
        }

        _lingeringSince = IsEmpty ? null : now;
        return items.DrainToImmutable();
    }

    private static void Add(ImmutableArray<LinkItem>.Builder items, in LinkItem item, ref int bytes)
    {
        items.Add(item);
        bytes += item.Size;
    }

    private bool End(ulong correlation, out Waiting waiting)
    {
        var found = _asks.Remove(correlation, out waiting);
        Asks -= waiting.Open;
        return found;
    }

    private void MarkSent(ulong correlation, bool isExpired)
    {
        if (isExpired)
            End(correlation, out _);
        ref var ask = ref CollectionsMarshal.GetValueRefOrNullRef(_asks, correlation);
        if (!System.Runtime.CompilerServices.Unsafe.IsNullRef(ref ask))
            ask.Sent = true;
    }

    private void Fail(Func<Waiting, bool> isLost, List<LinkEffect<TAsk>> effects)
    {
        foreach (var (correlation, ask) in _asks.Where(ask => isLost(ask.Value)).OrderBy(ask => ask.Key).ToList())
        {
            End(correlation, out _);
            effects.Add(new LinkEffect<TAsk>.Failed(ask.Ask, ask.Sent, ask.Open));
        }
    }

    private struct Waiting
    {
        public TAsk Ask { get; init; }

        public TimeSpan QueuedAt { get; init; }

        public TimeSpan Due { get; init; }

        /// <summary>The number of entries without a reply.</summary>
        public int Open { get; set; }

        public bool Sent { get; set; }
    }
}

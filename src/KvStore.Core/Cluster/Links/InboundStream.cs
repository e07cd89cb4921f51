using System.Buffers;
using System.Runtime.InteropServices;

namespace KvStore.Core.Links;

/// <summary>
/// The incoming messages from one peer process. It drops expired messages, reassembles large ones, tracks unanswered requests,
/// and records whether an acknowledgment is due.
/// <para>Owned by the <see cref="PeerLink{TAsk}"/>; not thread-safe.</para>
/// <para>Invariants: (1) no request is admitted while <see cref="LinkOptions.MaxAsks"/> entries are unanswered, and incomplete
/// messages use at most <see cref="LinkOptions.MaxBytes"/>; (2) a request gets no reply after its last entry was answered, or
/// after it has expired; (3) a message that is incomplete at its deadline is discarded, because its other parts were lost with a
/// connection.</para>
/// </summary>
internal sealed class InboundStream<TAsk>(LinkOptions options)
{
    /// <summary>The fixed cost of an incomplete message, which bounds the memory of many tiny ones.</summary>
    private const int Overhead = 256;

    private readonly MessageAge _age = new(options.MaxDrift);
    private readonly Dictionary<ulong, (TimeSpan Until, int Open)> _unanswered = [];
    private readonly Dictionary<ulong, (ArrayBufferWriter<byte> Bytes, TimeSpan Until)> _incomplete = [];
    private long _incompleteBytes;

    /// <summary>The highest batch number received.</summary>
    public ulong Received { get; private set; }

    /// <summary>Whether the peer buffers its messages until it receives an acknowledgment.</summary>
    public bool OwesAck { get; set; }

    /// <summary>The number of entries that await this node's reply.</summary>
    public int Unanswered { get; private set; }

    /// <summary>
    /// Processes a batch. Adds the deliverable messages to <paramref name="accepted"/>, with deadlines converted to the local
    /// clock, and returns the number of expired messages.
    /// </summary>
    public int OnBatch(LinkBatch batch, TimeSpan now, List<LinkItem> accepted, List<LinkEffect<TAsk>> effects)
    {
        if (batch.Number > Received + 1)
            effects.Add(new LinkEffect<TAsk>.BatchesLost());
        if (batch.Number > Received)
            Received = batch.Number;
        OwesAck |= batch.WantsAck;
        var sendersNow = batch.SentAt + _age.OnReceived(batch.SentAt, now);
        var expired = 0;
        foreach (ref readonly var item in batch.Items.AsSpan())
        {
            if (item.Due <= sendersNow)
            {
                expired += Drop(item);
                continue;
            }

            var until = now + TimeSpan.FromTicks(Math.Min((item.Due - sendersNow).Ticks, options.MaxWait.Ticks));
            if (item.Kind == LinkItemKind.Part)
                BufferPart(item, until);
            else if (item.PartsOf == 0)
                Admit(batch, item, until, accepted, effects);
            else if (Complete(item) is { } assembled)
                Admit(batch, assembled, until, accepted, effects);
        }

        return expired;
    }

    /// <summary>Marks some entries of a request as answered, or all for 0. Returns false if it has ended or expired.</summary>
    public bool TryAnswer(ulong correlation, int entries)
    {
        if (!_unanswered.Remove(correlation, out var request))
            return false;
        var open = entries == 0 ? 0 : Math.Max(0, request.Open - entries);
        if (open > 0)
            _unanswered.Add(correlation, (request.Until, open));
        Unanswered -= request.Open - open;
        return true;
    }

    /// <summary>Discards the requests and incomplete messages whose deadlines have passed.</summary>
    public void Expire(TimeSpan now)
    {
        foreach (var overdue in _unanswered.Where(request => request.Value.Until <= now).Select(request => request.Key).ToList())
            TryAnswer(overdue, entries: 0);
        foreach (var overdue in _incomplete.Where(message => message.Value.Until <= now).Select(message => message.Key).ToList())
            DiscardParts(overdue);
    }

    private void Admit(LinkBatch batch, in LinkItem item, TimeSpan until, List<LinkItem> accepted, List<LinkEffect<TAsk>> effects)
    {
        if (item.Kind == LinkItemKind.Ask)
        {
            if (Unanswered >= options.MaxAsks)
            {
                effects.Add(new LinkEffect<TAsk>.Overload(new LinkRequestId(batch.Process, item.Correlation), item));
                return;
            }

            ref var request = ref CollectionsMarshal.GetValueRefOrAddDefault(_unanswered, item.Correlation, out _);
            Unanswered += item.Weight - request.Open;
            request = (until, item.Weight);
        }

        accepted.Add(item with { Due = until });
    }

    private void BufferPart(LinkItem part, TimeSpan until)
    {
        if (part.Body.IsEmpty)
            return;
        if (part.Offset == 0 && _incompleteBytes + Overhead + part.Body.Length <= options.MaxBytes)
        {
            DiscardParts(part.Correlation);
            _incomplete[part.Correlation] = (new ArrayBufferWriter<byte>(2 * part.Body.Length), until);
            _incompleteBytes += Overhead;
        }

        if (!_incomplete.TryGetValue(part.Correlation, out var message))
            return;
        var bytes = message.Bytes;
        if (bytes.WrittenCount != part.Offset || _incompleteBytes + part.Body.Length > options.MaxBytes)
        {
            DiscardParts(part.Correlation);
            return;
        }

        bytes.Write(part.Body.Span);
        _incompleteBytes += part.Body.Length;
    }

    /// <summary>Returns the reassembled message, or null if a part is missing.</summary>
    private LinkItem? Complete(LinkItem item)
    {
        if (!_incomplete.TryGetValue(item.PartsOf, out var message) || message.Bytes.WrittenCount != item.Offset)
            return null;
        var bytes = message.Bytes;
        DiscardParts(item.PartsOf);
        bytes.Write(item.Body.Span);
        return LinkItem.Of(item.Kind, item.Correlation, item.Due, bytes.WrittenMemory, item.Entries);
    }

    private int Drop(LinkItem item)
    {
        DiscardParts(item.Kind == LinkItemKind.Part ? item.Correlation : item.PartsOf);
        return item.Kind == LinkItemKind.Part ? 0 : item.Weight;
    }

    private void DiscardParts(ulong parts)
    {
        if (_incomplete.Remove(parts, out var message))
            _incompleteBytes -= Overhead + message.Bytes.WrittenCount;
    }
}

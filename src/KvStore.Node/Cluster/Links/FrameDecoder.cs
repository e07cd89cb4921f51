using Akka.Actor;
using KvStore.Core.Links;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// Decodes the frames of one connection on many threads, for a node with several shards. The connection's reader only finds the
/// bounds of the items. The peer's credits limit the frames that wait here. Thread-safe.
/// <para>Invariant: the link gets the frames, and then the end of the connection, in the order of their arrival.</para>
/// </summary>
internal sealed class FrameDecoder(IActorRef link, PeerConnection connection, IWorkQueue work, int shards)
{
    /// <summary>The number of entries that are worth a work item. A frame with fewer is decoded at once.</summary>
    public const int SliceEntries = 16;

    private readonly Queue<Arrival> _arrivals = new();

    /// <exception cref="WireFormatException">The frame is not a valid message.</exception>
    public void OnFrame(ReadOnlyMemory<byte> frame, byte[]? pooled)
    {
        var message = new ConnectionMessage(connection, WireCodec.DecodeNumbered(frame), pooled);
        var arrival = Begin(message);
        var items = message.Items;
        var start = 0;
        var entries = 0;
        for (var end = 1; end <= items.Length; end++)
        {
            entries += items[end - 1].Weight;
            if (entries < SliceEntries) continue;
            Interlocked.Increment(ref arrival.OpenSlices);
            work.Post(new Slice(this, arrival, items.AsMemory(start..end)));
            start = end;
            entries = 0;
        }
        Decode(arrival, items.AsSpan(start));
    }

    public void OnEnd(object lost) => Decode(Begin(lost), []);

    private Arrival Begin(object message)
    {
        var arrival = new Arrival(message);
        lock (_arrivals) _arrivals.Enqueue(arrival);
        return arrival;
    }

    private void Decode(Arrival arrival, Span<LinkItem> items)
    {
        try
        {
            ConnectionMessage.DecodeItems(items, shards);
        }
        catch (Exception)
        {
            // A work item has no supervisor. The link decodes the remaining items, and fails under its own.
        }
        if (Interlocked.Decrement(ref arrival.OpenSlices) > 0) return;
        lock (_arrivals)
        {
            while (_arrivals.TryPeek(out var first) && Volatile.Read(ref first.OpenSlices) == 0)
                link.Tell(_arrivals.Dequeue().Message, ActorRefs.NoSender);
        }
    }

    private sealed class Arrival(object message)
    {
        public readonly object Message = message;
        public int OpenSlices = 1;
    }

    private sealed class Slice(FrameDecoder decoder, Arrival arrival, Memory<LinkItem> items) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            StageMeter.Enter(Stage.Link);
            decoder.Decode(arrival, items.Span);
        }
    }
}

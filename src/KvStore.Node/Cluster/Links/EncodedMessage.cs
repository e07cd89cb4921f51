using System.Buffers;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// A message with many entries, which its sender has encoded. Senders run in parallel, while a link is a single actor. The bytes
/// are pooled; if the link fails, they are garbage collected.
/// </summary>
internal sealed class EncodedMessage : ILocalMessage
{
    /// <summary>For fewer entries, the additional copy is a noticeable share of the work.</summary>
    private const int MinEntries = 16;

    private readonly byte[] _pooled;
    private readonly int _length;

    private EncodedMessage(IWireMessage message)
    {
        var bytes = WireCodec.EncodeTransient(message);
        (Message, _pooled, _length) = (message, ArrayPool<byte>.Shared.Rent(bytes.Length), bytes.Length);
        bytes.CopyTo(_pooled);
    }

    public IWireMessage Message { get; }

    /// <summary>Returns null for a message that the link encodes itself.</summary>
    public static EncodedMessage? Of(object message) => message switch
    {
        BatchProtocol.ReadKeys { Count: >= MinEntries } reads => new(reads),
        BatchProtocol.StoreKeys { Count: >= MinEntries } stores => new(stores),
        BatchProtocol.EntryReplies { Replies.Length: >= MinEntries } replies when !LinkReplies.MustSplit(replies) => new(replies),
        _ => null,
    };

    /// <summary>Copies the bytes, and returns the originals to the pool. Call it once.</summary>
    public ReadOnlyMemory<byte> MoveTo(MessageBodies bodies)
    {
        var body = bodies.Add(_pooled.AsSpan(0, _length));
        ArrayPool<byte>.Shared.Return(_pooled);
        return body;
    }
}

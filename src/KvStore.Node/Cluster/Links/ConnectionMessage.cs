using System.Buffers;
using System.Runtime.InteropServices;
using Akka.Actor;
using KvStore.Core.Links;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// A message received on a direct connection. A batch refers to pooled bytes: the receiver copies what it keeps and then calls
/// <see cref="Release"/>. If the receiver fails, the bytes are garbage collected.
/// </summary>
internal sealed class ConnectionMessage(PeerConnection connection, IWireMessage content, byte[]? pooled)
    : INoSerializationVerificationNeeded, ILocalMessage
{
    public PeerConnection Connection => connection;

    public IWireMessage Content => content;

    public LinkItem[] Items =>
        content is NodeProtocol.Batch batch ? ImmutableCollectionsMarshal.AsArray(batch.Content.Items)! : [];

    /// <summary>Decodes a frame and the unsplit messages in it, which spares the link's actor that work.</summary>
    /// <exception cref="WireFormatException">The frame is not a valid message.</exception>
    public static ConnectionMessage Decode(PeerConnection connection, ReadOnlyMemory<byte> frame, byte[]? pooled)
    {
        var message = new ConnectionMessage(connection, WireCodec.DecodeNumbered(frame), pooled);
        DecodeItems(message.Items, shards: 1);
        return message;
    }

    /// <summary>Returns the bytes to the pool. Call it once, and do not read the content's bytes afterwards.</summary>
    public void Release()
    {
        if (pooled is not null) ArrayPool<byte>.Shared.Return(pooled);
    }

    public static void DecodeItems(Span<LinkItem> items, int shards)
    {
        try
        {
            for (var index = 0; index < items.Length; index++)
            {
                var item = items[index];
                if (item.Kind == LinkItemKind.Part || item.PartsOf != 0) continue;
                var message = WireCodec.DecodeTransient(item.Body);
                items[index] = item with { Decoded = (shards > 1 ? EntrySummary.Of(message, shards) : null) ?? (object)message };
            }
        }
        catch (WireFormatException)
        {
            // The link decodes the remaining items, and reports this one.
        }
    }
}

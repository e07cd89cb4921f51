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

/// <summary>What a link must know of a received message's entries, so that it need not visit them itself.</summary>
/// <param name="Shards">The replica shards that have entries, as bits.</param>
/// <param name="Budgets">The budgets of the stores.</param>
/// <param name="LastIndex">The highest index that a reply names; -1 if there is none.</param>
/// <param name="SuggestsFullDisk">See <see cref="LinkTraffic.SuggestsFullDisk"/>.</param>
internal sealed record EntrySummary(
    IWireMessage Message, ulong Shards, (TimeSpan Shortest, TimeSpan Longest) Budgets, int LastIndex, bool SuggestsFullDisk)
{
    /// <summary>Returns null for a message without entries.</summary>
    public static EntrySummary? Of(IWireMessage message, int shards) => message switch
    {
        BatchProtocol.ReadKeys reads => new(reads, ReplicaTable.ShardsOf(reads, shards), default, -1, false),
        BatchProtocol.StoreKeys stores =>
            new(stores, ReplicaTable.ShardsOf(stores, shards), LinkTraffic.BudgetsOf(stores), -1, false),
        BatchProtocol.EntryReplies replies =>
            new(replies, 0, default, LinkReplies.LastIndexOf(replies), LinkTraffic.SuggestsFullDisk(replies)),
        _ => null,
    };
}

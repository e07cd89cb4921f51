using System.Buffers;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// A message that its sender has encoded. Senders run in parallel, while a link is a single actor. The bytes of a small message
/// are pooled; if the link fails, they are garbage collected.
/// </summary>
internal sealed class EncodedMessage : ILocalMessage
{
    /// <summary>With one shard and fewer entries, the additional copy is a noticeable share of the work.</summary>
    private const int MinEntries = 16;

    private const int MaxPooledBytes = MessageBodies.MaxBuffered;

    private readonly byte[] _bytes;
    private readonly int _length;

    public EncodedMessage(IWireMessage message)
    {
        var bytes = WireCodec.EncodeTransient(message);
        Message = message;
        Budget = LinkTraffic.BudgetOf(message);
        _length = bytes.Length;
        _bytes = IsPooled ? ArrayPool<byte>.Shared.Rent(_length) : GC.AllocateUninitializedArray<byte>(_length);
        bytes.CopyTo(_bytes);
    }

    public IWireMessage Message { get; }

    public TimeSpan Budget { get; }

    private bool IsPooled => _length <= MaxPooledBytes;

    /// <summary>Returns null for a message that the link encodes itself.</summary>
    /// <param name="hasShards">Whether the node has several shards, which encode all messages of clients' requests.</param>
    public static EncodedMessage? Of(object message, bool hasShards = false) => message switch
    {
        BatchProtocol.ReadKeys reads when hasShards || reads.Count >= MinEntries => new(reads),
        BatchProtocol.StoreKeys stores when hasShards || stores.Count >= MinEntries => new(stores),
        BatchProtocol.EntryReplies replies when hasShards || replies.Replies.Length >= MinEntries =>
            LinkReplies.MustSplit(replies) ? null : new(replies),
        _ => hasShards && ServesRequest(message) ? new((IWireMessage)message) : null,
    };

    /// <summary>Copies the bytes, and returns the originals to the pool. Call it once.</summary>
    public ReadOnlyMemory<byte> MoveTo(MessageBodies bodies)
    {
        if (!IsPooled) return _bytes;
        var body = bodies.Add(_bytes.AsSpan(0, _length));
        ArrayPool<byte>.Shared.Return(_bytes);
        return body;
    }

    private static bool ServesRequest(object message) => message is LeaderProtocol.RoutedRequest or LogProtocol.LogEnvelope
        or ClientProtocol.PutDone or ClientProtocol.CommandDone or ClientProtocol.StrongKeyDone
        or ReplicaProtocol.ReadReplica or ReplicaProtocol.ReplicaRead or ReplicaProtocol.StoreReplica
        or ReplicaProtocol.ReplicaStored;
}

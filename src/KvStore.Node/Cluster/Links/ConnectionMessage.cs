using System.Buffers;
using Akka.Actor;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// A message received on a direct connection. A batch refers to pooled bytes: the receiver copies what it keeps and then calls
/// <see cref="Release"/>. If the receiver fails, the bytes are garbage collected.
/// </summary>
internal sealed class ConnectionMessage(IWireMessage content, byte[]? pooled) : INoSerializationVerificationNeeded, ILocalMessage
{
    public IWireMessage Content => content;

    /// <summary>Returns the bytes to the pool. Call it once, and do not read the content's bytes afterwards.</summary>
    public void Release()
    {
        if (pooled is not null) ArrayPool<byte>.Shared.Return(pooled);
    }
}

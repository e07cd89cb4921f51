using System.Diagnostics;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;

namespace KvStore.Core.Leaders;

/// <summary>
/// Stands for a plain write in the queue of its key. It reads nothing, so it joins no batch, and starts by itself in its turn.
/// </summary>
internal sealed class PlainWrite : IKeyFunction
{
    public static readonly PlainWrite Instance = new();

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time) =>
        throw new UnreachableException();
}

using KvStore.Core.Calls;
using KvStore.Core.Clocks;

namespace KvStore.Core.Tests.Leaders;

/// <summary>The function of a call that is only queued.</summary>
internal sealed class NoFunction : IKeyFunction
{
    public static readonly NoFunction Instance = new();

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time) =>
        throw new NotSupportedException();
}

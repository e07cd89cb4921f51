using System.Collections.Immutable;
using System.Numerics;
using KvStore.Core.Identity;

namespace KvStore.Core.Health;

/// <summary>The copies that may lack writes until one node has finished its exchanges. Immutable.</summary>
/// <param name="Uncompared">The node's own partitions that it must still compare, as a set of <see cref="CopyReport"/>.</param>
/// <param name="Behind">The other nodes that may lack writes which it has stored.</param>
internal sealed record CopyLag(BigInteger Uncompared, ImmutableArray<NodeId> Behind)
{
    public static readonly CopyLag None = new(BigInteger.Zero, []);

    public bool IsNone => Uncompared.IsZero && Behind.IsEmpty;
}

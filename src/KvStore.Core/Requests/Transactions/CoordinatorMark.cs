using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// The highest bits of a transaction's session, which show the start of the node that coordinates it. A mark only decides how
/// soon recovery begins, so a collision is harmless. Releases before 0.5.0 set none.
/// </summary>
internal static class CoordinatorMark
{
    private const ulong Mask = ulong.MaxValue << 44;

    public static ulong Apply(ulong session, NodeId node, ulong start) => (session & ~Mask) | Of(node, start);

    public static bool IsOn(TransactionName name, NodeId node, ulong start) => (name.Id.Session & Mask) == Of(node, start);

    private static ulong Of(NodeId node, ulong start)
    {
        Span<byte> id = stackalloc byte[NodeId.Size];
        node.Write(id);
        return StableHash.Of(id, start) & Mask;
    }
}

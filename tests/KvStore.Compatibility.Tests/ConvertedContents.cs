using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Releases;
using KvStore.Upgrade;
using KvStore.Wire;

namespace KvStore.Compatibility;

/// <summary>Describes what a node would serve, without the dots and slots that depend on how often a conversion ran.</summary>
internal static class ConvertedContents
{
    public static List<string> Of(StoredDirectories directories)
    {
        using var cluster = directories.Open();
        return [.. cluster.Nodes.SelectMany(node => Of(node).Select(line => $"{node.Directory} {line}"))];
    }

    public static IEnumerable<string> Of(StoppedNode node)
    {
        yield return $"{node.WhyNotAlone() ?? "ready"}, ring {StableHash.Of(WireCodec.EncodeRing(node.Ring!))}";
        foreach (var (key, value) in node.Store.Scan([]))
        {
            if (DataKeys.TryReadState(key, out _, out var name))
            {
                Assert.True(SiblingSetCodec.TryRead(value, out var state));
                var isEnded = TransactionKeys.Contains(name) && state.Siblings is [{ IsTombstone: true }];
                if (!isEnded) yield return $"{name} {string.Join(' ', state.Siblings.ToArray().Select(ValueOf))} {SizeOf(state)}";
            }
            else if (key is [0x01, _, _, DataKeys.RowArea or DataKeys.RegisterArea, ..] or [0x00, 0x0F, ..])
            {
                yield return $"{System.Convert.ToHexString(key)} {StableHash.Of(value)}";
            }
        }
    }

    private static string ValueOf(Sibling sibling) =>
        sibling.IsTotal ? $"+{sibling.Added}" : $"{sibling.Type}:{sibling.IsTombstone}:{StableHash.Of(sibling.Value.Span)}";

    private static long SizeOf(SiblingSet state) => state.Cells.Bytes;
}

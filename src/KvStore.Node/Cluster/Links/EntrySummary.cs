using KvStore.Wire;

namespace KvStore.Node.Links;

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

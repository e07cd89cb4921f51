using System.Text;
using KvStore.Core.PubSub;
using KvStore.Redis.Server.Slots;

namespace KvStore.Redis.Server.Failover;

/// <summary>
/// Describes a change of the <see cref="SentinelView"/> in the events of Redis Sentinel. Pure.
/// <para>Invariant: a new master comes with +sdown or +slave for the old one, because node-redis does not hear +switch-master.
/// There is no +odown, because node-redis holds its commands back while it asks the sentinels again after each event.</para>
/// </summary>
internal static class SentinelEvents
{
    /// <param name="name">The master's name.</param>
    /// <param name="before">The last view that had a master.</param>
    /// <param name="after">The current view, which has a master.</param>
    public static IEnumerable<Publication> Between(string name, SentinelView before, SentinelView after)
    {
        var oldMaster = before.Master!;
        var master = after.Master!;
        if (!Has(after.Ready, oldMaster)) yield return Event(SentinelChannels.Down, $"master {name} {PlaceOf(oldMaster)}");
        if (master.Address != oldMaster.Address)
            yield return Event(SentinelChannels.SwitchMaster, $"{name} {PlaceOf(oldMaster)} {PlaceOf(master)}");

        var ofMaster = $"@ {name} {PlaceOf(master)}";
        foreach (var lost in before.Replicas.Where(node => !Has(after.Ready, node)))
            yield return Event(SentinelChannels.Down, $"slave {lost.Address} {PlaceOf(lost)} {ofMaster}");
        foreach (var added in after.Replicas.Where(node => !Has(before.Replicas, node)))
            yield return Event(SentinelChannels.Replica, $"slave {added.Address} {PlaceOf(added)} {ofMaster}");
        foreach (var added in after.Sentinels.Where(node => !Has(before.Sentinels, node)))
            yield return Event(SentinelChannels.Sentinel, $"sentinel {added.Name} {PlaceOf(added)} {ofMaster}");
    }

    private static bool Has(IEnumerable<SlotNode> nodes, SlotNode wanted) =>
        nodes.Any(node => node.Port == wanted.Port && node.Host == wanted.Host);

    private static string PlaceOf(SlotNode node) => $"{node.Host} {node.Port}";

    private static Publication Event(string channel, string text) =>
        new(SentinelChannels.TopicOf(channel), Encoding.UTF8.GetBytes(text));
}

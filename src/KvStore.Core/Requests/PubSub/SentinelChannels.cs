using System.Collections.Frozen;
using System.Text;

namespace KvStore.Core.PubSub;

/// <summary>
/// The channels on which Redis Sentinel announces its events. Clients trust these messages: some send their password to the
/// address in one, and some crash at a malformed one. Immutable.
/// </summary>
internal static class SentinelChannels
{
    public const string SwitchMaster = "+switch-master", Down = "+sdown", Replica = "+slave", Sentinel = "+sentinel";

    /// <summary>Clients also listen to events that no node sends. One of node-redis's patterns lacks its sign.</summary>
    private static readonly FrozenSet<Topic> All = new[]
    {
        SwitchMaster, Down, Replica, Sentinel, "switch-master", "-sdown", "+odown", "-odown", "+reset-master", "+reboot",
        "+monitor", "-monitor", "+set", "+tilt", "-tilt", "+new-epoch", "+config-update-from", "+role-change", "-role-change",
        "+convert-to-slave", "+fix-slave-config", "-dup-sentinel", "+sentinel-address-switch", "+sentinel-address-update",
        "+sentinel-invalid-addr", "+try-failover", "+vote-for-leader", "+elected-leader", "+selected-slave", "+promoted-slave",
        "+failover-detected", "+failover-state-select-slave", "+failover-state-send-slaveof-noone",
        "+failover-state-wait-promotion", "+failover-state-reconf-slaves", "+failover-end", "+failover-end-for-timeout",
        "-failover-abort-not-elected", "-failover-abort-no-good-slave", "-failover-abort-slave-timeout", "+slave-reconf-sent",
        "+slave-reconf-sent-be", "-slave-reconf-sent-timeout", "+slave-reconf-inprog", "+slave-reconf-done",
        "+replica-reconf-done",
    }.Select(TopicOf).ToFrozenSet();

    public static Topic TopicOf(string channel) => new(TopicKind.Channel, Encoding.UTF8.GetBytes(channel));

    /// <summary>Shard channels are not included, because their messages reach no subscriber of a channel or pattern.</summary>
    public static bool Include(Topic channel) => All.Contains(channel);
}

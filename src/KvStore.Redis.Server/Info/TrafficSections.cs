using System.Globalization;
using KvStore.Core.PubSub;
using KvStore.Node.PubSub;
using KvStore.Redis.Server.Statistics;
using KvStore.Redis.Server.Tracking;

namespace KvStore.Redis.Server.Info;

/// <summary>The sections of INFO that describe the node's Redis connections and their commands.</summary>
internal static class TrafficSections
{
    public static void Clients(InfoText text, RespConnections connections)
    {
        var open = connections.Open.ToList();
        var watched = open.ConvertAll(session => session.Transaction?.Watched.Count ?? 0);
        var blocked = open.Select(session => session.Blocking).Where(command => command?.IsBlocked == true).ToList();
        text.Add("connected_clients", connections.Count).Zero("cluster_connections").Add("maxclients", connections.Max)
            .Add("client_recent_max_input_buffer", open.Select(client => client.Activity.UnparsedBytes).DefaultIfEmpty().Max())
            .Add("client_recent_max_output_buffer", open.Select(client => client.UnsentBytes).DefaultIfEmpty().Max())
            .Add("blocked_clients", blocked.Count)
            .Add("tracking_clients", open.Count(session => session.Tracking is not null))
            .Add("pubsub_clients", open.Count(session => session.IsSubscribed))
            .Add("watching_clients", watched.Count(keys => keys > 0))
            .Add("clients_in_timeout_table", blocked.Count(command => command!.HasTimeout))
            .Add("total_watched_keys", watched.Sum());
    }

    public static void Stats(InfoText text, RespConnections connections, PubSubHub pubSub, TrackingTable tracking, long evicted)
    {
        var counted = connections.Statistics;
        var now = connections.Runtime.CoarseMilliseconds;
        var tracked = tracking.Counts;
        text.Add("total_connections_received", connections.Accepted).Add("total_commands_processed", counted.Replies.Total)
            .Add("instantaneous_ops_per_sec", counted.Replies.PerSecond(now))
            .Add("total_net_input_bytes", counted.InputBytes.Total).Add("total_net_output_bytes", counted.OutputBytes.Total)
            .Zero("total_net_repl_input_bytes total_net_repl_output_bytes")
            .Fraction("instantaneous_input_kbps", counted.InputBytes.PerSecond(now) / 1024.0)
            .Fraction("instantaneous_output_kbps", counted.OutputBytes.PerSecond(now) / 1024.0)
            .Fraction("instantaneous_input_repl_kbps", 0).Fraction("instantaneous_output_repl_kbps", 0)
            .Add("rejected_connections", connections.Rejected)
            .Zero("sync_full sync_partial_ok sync_partial_err expired_keys").Fraction("expired_stale_perc", 0)
            .Zero("expired_time_cap_reached_count expire_cycle_cpu_milliseconds").Add("evicted_keys", evicted)
            .Zero("evicted_clients total_eviction_exceeded_time current_eviction_exceeded_time")
            .Add("keyspace_hits", counted.Commands.Sum(command => command.Hits))
            .Add("keyspace_misses", counted.Commands.Sum(command => command.Misses))
            .Add("pubsub_channels", pubSub.Topics(TopicKind.Channel, onlyHere: true).Count)
            .Add("pubsub_patterns", pubSub.Topics(TopicKind.Pattern, onlyHere: true).Count)
            .Add("pubsubshard_channels", pubSub.Topics(TopicKind.ShardChannel, onlyHere: true).Count)
            .Add("client_output_buffer_limit_disconnections", counted.PushOverflows)
            .Zero("latest_fork_usec total_forks migrate_cached_sockets")
            .Zero("slave_expires_tracked_keys active_defrag_hits active_defrag_misses active_defrag_key_hits")
            .Zero("active_defrag_key_misses total_active_defrag_time current_active_defrag_time")
            .Add("tracking_total_keys", tracked.Keys).Add("tracking_total_items", tracked.Items)
            .Add("tracking_total_prefixes", tracked.Prefixes).Zero("unexpected_error_replies")
            .Add("total_error_replies", counted.ErrorReplies).Zero("dump_payload_sanitizations")
            .Add("total_reads_processed", counted.Reads).Add("total_writes_processed", counted.Writes)
            .Zero("io_threaded_reads_processed io_threaded_writes_processed reply_buffer_shrinks reply_buffer_expands");
    }

    public static void Commands(InfoText text, RespStatistics statistics)
    {
        foreach (var command in statistics.Commands)
        {
            var calls = command.Calls;
            var time = command.Microseconds;
            if (calls + command.Rejected == 0) continue;
            text.Add($"cmdstat_{command.Name}", string.Create(CultureInfo.InvariantCulture,
                $"calls={calls},usec={time},usec_per_call={(double)time / Math.Max(1, calls):F2},"
                + $"rejected_calls={command.Rejected},failed_calls={command.Failed}"));
        }
    }

    public static void Errors(InfoText text, RespStatistics statistics)
    {
        foreach (var (code, count) in statistics.Errors())
            text.Add($"errorstat_{code}", string.Create(CultureInfo.InvariantCulture, $"count={count}"));
    }

    public static void Latencies(InfoText text, RespStatistics statistics)
    {
        foreach (var command in statistics.Commands.Where(command => command.Calls > 0))
        {
            text.Add($"latency_percentiles_usec_{command.Name}", string.Create(CultureInfo.InvariantCulture,
                $"p50={command.Percentile(0.5):F3},p99={command.Percentile(0.99):F3},p99.9={command.Percentile(0.999):F3}"));
        }
    }
}

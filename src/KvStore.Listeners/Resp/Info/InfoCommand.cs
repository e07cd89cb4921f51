using System.Globalization;
using KvStore.Commands;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Listeners.Resp.Commands;
using KvStore.Listeners.Resp.Scripts;

namespace KvStore.Listeners.Resp.Info;

/// <summary>INFO: every section of Redis 7.4, and one for KvStore. Only requested sections are computed. Thread-safe.</summary>
internal sealed class InfoCommand(
    RespListener listener, ScriptingCommands scripting, Func<IReadOnlyList<(string Name, string Value)>> facts)
{
    /// <summary>Clients request all sections when they connect, and unresponsive nodes must not delay that.</summary>
    private static readonly TimeSpan InPassing = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan AskedByName = TimeSpan.FromSeconds(2);

    private readonly ProcessSections _process = new(listener.Spaces.Gateway.Runtime);

    public RespCommandInfo Define() => RespCommandGroup.Server.Async(
        "INFO", -1, CommandFlags.None, "Returns the node's statistics and the estimated number of keys in each database.",
        Execute) with { Tips = $"{CommandTips.Varies} {CommandTips.AllShards} {CommandTips.SpecialResponse}" };

    private async ValueTask<RespResult> Execute(RespRequest request)
    {
        var named = request.Arguments.Select(RespArguments.Keyword).ToHashSet();
        var (session, connections, text) = (request.Session, listener.Connections, new InfoText());
        var usage = IsWanted("Memory") ? scripting.Usage(InPassing, request.Cancelled) : Task.FromResult<ScriptUsage>(default);
        var keyspace =
            IsWanted("Keyspace") ? await Keyspace(request, named.Contains("KEYSPACE") ? AskedByName : InPassing) : null;
        var scripts = await usage;
        var (gateway, bucket) = (listener.Spaces.Gateway, MaxMemory.BucketOf(listener, request));
        var size = IsWanted("Memory") ? await SizeOf(bucket, session) : default;

        if (Begin("Server")) _process.Server(text, session);
        if (Begin("Clients")) TrafficSections.Clients(text, connections);
        if (Begin("Memory")) _process.Memory(text, scripts, gateway.Memory.Held, bucket, size);
        if (Begin("Persistence")) _process.Persistence(text);
        if (Begin("Stats"))
            TrafficSections.Stats(text, connections, gateway.PubSub, listener.Tracking, gateway.Sizes.EvictedKeys);
        if (Begin("Replication")) _process.Replication(text);
        if (Begin("CPU")) ProcessSections.Cpu(text);
        if (IsWanted("Modules")) text.Section("Modules");
        if (Begin("Commandstats")) TrafficSections.Commands(text, connections.Statistics);
        if (Begin("Errorstats")) TrafficSections.Errors(text, connections.Statistics);
        if (Begin("Latencystats")) TrafficSections.Latencies(text, connections.Statistics);
        if (Begin("Cluster")) text.Add("cluster_enabled", session.Slots is null ? 0 : 1);
        if (Begin("KvStore")) text.Add(facts()).Add("connection_bucket", request.Bucket.Value);
        if (keyspace is not null) text.Section("Keyspace").Add(keyspace);
        return new RespReply.Verbatim(text.ToString());

        bool IsWanted(string section) =>
            named.Contains(section.ToUpperInvariant()) || named.Contains("ALL") || named.Contains("EVERYTHING")
            || ((named.Count == 0 || named.Contains("DEFAULT")) && section is not ("Commandstats" or "Latencystats"));

        bool Begin(string section)
        {
            if (!IsWanted(section)) return false;
            text.Section(section);
            return true;
        }
    }

    private async Task<BucketSize> SizeOf(BucketDefinition? bucket, RespSession session)
    {
        if (listener.Spaces.Gateway.Sizes.Of(bucket) is not { } use
            || !session.Rights.Allows(Access.ToWholeBucket(Role.Read, use.Bucket.Name)))
            return default;
        var bytes = await listener.Spaces.Counting.Contents(use.Bucket.Name, InPassing) is { Open.IsEmpty: true } counted
            ? counted.Sum.Bytes + counted.Rows.Bytes
            : use.Bytes;
        return new BucketSize(bytes, use.PeakBytes);
    }

    /// <summary>Null unless every database was counted in time: a missing line would mean that its database is empty.</summary>
    private async Task<(string, string)[]?> Keyspace(RespRequest request, TimeSpan timeout)
    {
        var (counting, session) = (listener.Spaces.Counting, request.Session);
        var zero = session.Database == 0 ? request.Bucket : session.Bucket;
        var (own, others) = session.DatabaseCount > 1
            ? await counting.WithDatabases(zero, Databases.Names, timeout)
            : (await counting.Estimate(zero, timeout, session.Share()), []);
        if (own is null || others.Exists(database => database.Tally is null)) return null;
        return
        [
            .. Line("db0", MayCount(zero) ? own : null),
            .. others.Where(other => MayCount(other.Name)).SelectMany(other => Line(other.Name.Value, other.Tally)),
        ];

        bool MayCount(BucketName bucket) => session.Rights.Allows(Access.ToWholeBucket(Role.Read, bucket));
    }

    private static (string, string)[] Line(string name, KeyTotals? count) => count is { Keys: > 0 } tally
        ? [(name, string.Create(CultureInfo.InvariantCulture, $"keys={tally.Keys},expires={tally.Expiring},avg_ttl=0"))]
        : [];
}

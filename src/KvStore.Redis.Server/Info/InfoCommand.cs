using System.Globalization;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Scripts;

namespace KvStore.Redis.Server.Info;

/// <summary>INFO: every section of Redis 7.4, and one for KvStore. Only requested sections are computed. Thread-safe.</summary>
internal sealed class InfoCommand(
    RespListener listener, ScriptingCommands scripting, Func<IReadOnlyList<(string Name, string Value)>> facts)
{
    /// <summary>Clients request all sections when they connect, and unresponsive nodes must not delay that.</summary>
    private static readonly TimeSpan InPassing = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan AskedByName = TimeSpan.FromSeconds(2);

    /// <summary>How long a plain INFO reuses counts, so that many new connections do not each query all partitions.</summary>
    private static readonly TimeSpan ReusedFor = TimeSpan.FromSeconds(1);

    private readonly ProcessSections _process = new(listener.Spaces.Gateway.Runtime);
    private volatile DatabaseCounts? _latest;

    public RespCommandInfo Define() => RespCommandGroup.Server.Async(
        "INFO", -1, CommandFlags.None, "Returns the node's statistics and the estimated number of keys in each database.",
        Execute) with { Tips = $"{CommandTips.Varies} {CommandTips.AllShards} {CommandTips.SpecialResponse}" };

    private async ValueTask<RespResult> Execute(RespRequest request)
    {
        var named = request.Arguments.Select(RespArguments.Keyword).ToHashSet();
        var session = request.Session;
        var connections = listener.Connections;
        var text = new InfoText();
        var counts = named.Count == 0 ? RecentCounts(request) : null;
        var libraries =
            counts is null && IsWanted("Memory") ? scripting.ReadLibraries(InPassing, request.Cancelled) : Task.CompletedTask;
        if (IsWanted("Keyspace")) counts ??= await Count(request, named.Contains("KEYSPACE") ? AskedByName : InPassing);
        await libraries;
        var gateway = listener.Spaces.Gateway;
        var bucket = MaxMemory.BucketOf(listener, request);
        var size = IsWanted("Memory") ? await SizeOf(bucket, session) : default;

        if (Begin("Server")) _process.Server(text, session, listener.Spaces.Ring.Cluster);
        if (Begin("Clients")) TrafficSections.Clients(text, connections);
        if (Begin("Memory")) _process.Memory(text, scripting.Usage(), gateway.Memory.Held, bucket, size);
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
        if (counts is not null) text.Section("Keyspace").Add(Keyspace(counts, session));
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

    private static BucketName ZeroOf(RespRequest request) =>
        request.Session.Database == 0 ? request.Bucket : request.Session.Bucket;

    /// <summary>A connection that has written gets new counts, so that it sees its own keys.</summary>
    private DatabaseCounts? RecentCounts(RespRequest request)
    {
        if (request.Session is { HasWritten: true } or { DatabaseCount: <= 1 } || _latest is not { } latest) return null;
        var isRecent = listener.Spaces.Counting.Time.GetElapsedTime(latest.BeganAt) < ReusedFor;
        return isRecent && latest.Zero == ZeroOf(request) && latest.Epoch == listener.Spaces.Ring.Epoch ? latest : null;
    }

    /// <summary>Null unless every database was counted in time: a missing line would mean that its database is empty.</summary>
    private async Task<DatabaseCounts?> Count(RespRequest request, TimeSpan timeout)
    {
        var counting = listener.Spaces.Counting;
        var session = request.Session;
        var began = counting.Time.GetTimestamp();
        var epoch = listener.Spaces.Ring.Epoch;
        var zero = ZeroOf(request);
        var (own, others) = session.DatabaseCount > 1
            ? await counting.WithDatabases(zero, Databases.Names, timeout)
            : (await counting.Estimate(zero, timeout, session.Share()), []);
        if (own is null || others.Exists(database => database.Tally is null)) return null;
        var counts = new DatabaseCounts(began, epoch, zero, own.Value, others);
        if (session.DatabaseCount > 1) _latest = counts;
        return counts;
    }

    private static (string, string)[] Keyspace(DatabaseCounts counts, RespSession session)
    {
        return
        [
            .. Line("db0", MayCount(counts.Zero) ? counts.OfZero : null),
            .. counts.Others.Where(other => MayCount(other.Name)).SelectMany(other => Line(other.Name.Value, other.Tally)),
        ];

        bool MayCount(BucketName bucket) => session.Rights.Allows(Access.ToWholeBucket(Role.Read, bucket));
    }

    private static (string, string)[] Line(string name, KeyTotals? count) => count is { Keys: > 0 } tally
        ? [(name, string.Create(CultureInfo.InvariantCulture, $"keys={tally.Keys},expires={tally.Expiring},avg_ttl=0"))]
        : [];

    private sealed record DatabaseCounts(
        long BeganAt, RingEpoch Epoch, BucketName Zero, KeyTotals OfZero, List<(BucketName Name, KeyTotals? Tally)> Others);
}

/// <summary>The size of a bucket that has a limit, and the largest that this node has counted. Both are 0 otherwise.</summary>
internal readonly record struct BucketSize(long Bytes, long PeakBytes);

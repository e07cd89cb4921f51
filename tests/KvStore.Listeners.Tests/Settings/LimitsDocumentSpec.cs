using KvStore.Backups.Full;
using KvStore.Core.Accounts;
using KvStore.Core.Announcements;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Overload;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.PubSub;
using KvStore.Core.Replication;
using KvStore.Core.Routing;
using KvStore.Http.Api;
using KvStore.Http.Api.Accounts;
using KvStore.Http.Api.Objects;
using KvStore.Http.WebUi;
using KvStore.Node.Accounts;
using KvStore.Node.Announcements;
using KvStore.Node.Clients;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Commands.Transactions;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Accounts;
using KvStore.Redis.Server.Blocking;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Monitoring;
using KvStore.Redis.Server.PubSub;
using KvStore.Redis.Server.Scripts;
using KvStore.Redis.Server.Tracking;
using KvStore.Wire;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using static KvStore.Manual.LimitsPage;

namespace KvStore.Listeners.Tests.Settings;

/// <summary>The source of the tables for a node in docs/reference/limits.md. KV_REWRITE=1 writes them.</summary>
public sealed class LimitsDocumentSpec
{
    private const string MemoryShare =
        "a share of the [memory budget](../operations/sizing.md#when-requests-exceed-their-share)";

    private const string Error = "an error", Protocol = "a protocol error", Wait = "later commands wait", AsValue = "as a value";

    private static readonly RespLimits Resp = new();
    private static readonly RespLimits Before = RespLimits.BeforeAuthentication;
    private static readonly ReplicaOptions Replica = new();
    private static readonly KestrelServerLimits Http = new();

    [Fact]
    public void The_manual_has_the_limits_of_accounts() => AssertTable("Accounts",
    [
        ("accounts", Number(AccountCatalogue.MaxAccounts), Error),
        ("name of an account", $"{Account.MaxNameLength} letters, digits, `.`, `_`, `@` and `-`", Error),
        ("password", $"{Bytes(PasswordHash.MaxPasswordBytes)}, at least {PasswordHash.MinPasswordBytes}", Error),
        ("credentials of an account",
            $"{Account.MaxPasswords} passwords, {Account.MaxAccessKeys} access keys, "
            + $"{Account.MaxCertificateNames} certificate names", Error),
        ("patterns of an account",
            $"{Account.MaxPatterns} each for buckets, keys and channels, of {Bytes(Account.MaxPatternBytes)}", Error),
        ("rules of an account", $"{StoredRules.MaxRules}, with {StoredRules.MaxSelectors} selectors", Error),
        ("revoked certificates", Number(AccountCatalogue.MaxRevoked), Error),
        ("all names, patterns and revoked certificates", Bytes(AccountCatalogue.MaxTextBytes), Error),
        ("different passwords that wait for their hash at a node",
            $"{PasswordVerifier.MaxWaiting}, of which {PasswordVerifier.MaxWaitingPerAddress} from one address",
            "the login is refused, and can be repeated"),
        ("field of an audit entry", $"{Number(AuditEntry.MaxText)} characters", "it is cut"),
        ("unwritten audit entries of failures", Number(AuditLog.MaxWaitingFailures), "further ones are dropped"),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_announcements() => AssertTable("Announcements",
    [
        ("keys in one blocking command", Number(BlockingCommands.MaxKeys), Error),
        ("blocked commands of a node that are served in order of arrival", Number(WaitLines.MaxPlaces),
            "later ones can overtake the rest"),
        ("keys that a node's blocked clients wait for",
            $"{Bytes(WaitQueues.MaxBytes)}. A key counts its length and {Bytes(WaitQueues.KeyBytes)}", "`BUSY`"),
        ("keys that a node tracks",
            $"{Bytes(TrackingTable.MaxBytes)}. A key counts its length, {Bytes(TrackingTable.KeyBytes)}, and "
            + $"{Bytes(TrackingTable.ClientBytes)} for each client", "the oldest keys are invalidated"),
        ("prefixes that a node tracks", Number(TrackingTable.MaxPrefixes), Error),
        ("watches at one node", Number(ClientWatches.MaxWatches), "`KvException`"),
        ("unread changes of a watch",
            $"{Bytes(WatchBuffer.MaxBytes)}, and {Bytes(ClientWatches.MaxBytes)} for all watches at a node. "
            + $"A change counts its key's length and {Bytes(Registration.ItemBytes)}", "the watch reports `LookAgain`"),
        ("keys of a node that expire within five seconds", Number(ExpirySchedule.MaxKeys),
            "further ones have no `expired` event. Caches are invalidated, and watches report `LookAgain`"),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_keys_and_values() => AssertTable("Keys and values",
    [
        ("key", $"{Number(Key.MaxLength)} bytes, at least 1", Error),
        ("value", $"{Bytes(Default("limits.value-bytes"))} (`kv-store.limits.value-bytes`, "
            + $"up to {Bytes(LimitSettings.LargestString)})", Error),
        ("values that one request loads in a strong bucket", Bytes(BatchLimits.MaxRead), Error),
        ("changes of one request in a strong bucket", $"{Bytes(LogBatch.MaxBytes)}, including the pages of objects", Error),
        ("siblings of a key", Number(Replica.MaxSiblings),
            "the write is refused. Read the key with `KV.GET`, merge the values, and write with the context"),
        ("total size of a key's siblings", Bytes(Replica.MaxObjectBytes),
            "the write is refused. A larger value can only replace all siblings"),
        ("total size of the siblings merged after a network partition", Bytes(WireLimits.MaxState),
            "the key cannot be sent between nodes"),
        ("restored or imported value", Bytes(RestoreBatch.MaxValueBytes), "the key is refused"),
        ("restored or imported key", $"{Number(RestoreBatch.MaxValues)} siblings, {Bytes(RestoreBatch.MaxPerKey)} in total",
            "the backup or file is refused. `kv restore --accept-risk` skips the key, "
            + "`kv import --latest-sibling` its older siblings"),
        ("causal context", Bytes(CausalContextCodec.MaxLength), Error),
        ("default time to live of a bucket", $"{Number((long)BucketDefinition.MaxTtl.TotalDays)} days", Error),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_the_cluster() => AssertTable("The cluster",
    [
        ("nodes", Number(Ring.MaxMembers), "the node cannot join"),
        ("sites", $"{SiteRules.MaxSites}, at least 2", "an error"),
        ("replicas of a key (N)", Number(Ring.MaxReplicas), Error),
        ("partitions", $"{Number(PartitionId.MaxCount)}, at least {Number(Ring.MinPartitions)}", "the node does not start"),
        ("buckets", Number(BucketCatalogue.MaxBuckets), "an error. Drop one first"),
        ("`FLUSHDB`s that wait at one node for another change of the ring", Number(RingProposals.MaxWaitingFlushes),
            "further ones are refused, and change nothing"),
        ("bucket name", $"{Number(BucketName.MaxLength)} characters", Error),
        ("requests that a node's ports have in flight",
            $"{AdmissionLimit.WhileLagging} to {Number(Default("links.requests-per-peer") / 2)}, by the measured delay",
            "further ones [wait for a turn](../operations/sizing.md#overload)"),
        ("requests of one .NET client that wait for a turn",
            $"{Number(ClientQueue.MaxWaiting)}, and {Bytes(ClientQueue.MaxSmallBytes)} of small values",
            "`Busy`, or `NotDone` for writes"),
        ("a node's writes and commands at a partition that has stalled for 1 s", Number(PartitionRoute.MaxStalledCalls),
            "`BUSY`"),
        ("concurrent requests on a node",
            $"{Number(Default("limits.requests-in-flight"))} (`kv-store.limits.requests-in-flight`)", "`BUSY`"),
        ("command replies that a node keeps for retries, per partition",
            $"{Number(ReplyCache.MaxReplies)}, {Bytes(ReplyCache.MaxBytes)} "
            + $"and {ReplyCache.KeepFor.TotalMinutes} minutes, within the [memory budget](../operations/sizing.md). "
            + $"For a reply over {Bytes(ReplyCache.MaxReplyBytes)}, only the fact that the command ran",
            "a retried command returns `UNKNOWN`"),
        ("duration of a request",
            $"{ConfigurationFiles.Reference.GetTimeSpan("kv-store.timeouts.request").TotalSeconds} s "
            + "(`kv-store.timeouts.request`)",
            "an error that states whether anything changed"),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_the_Redis_port() => AssertTable("Redis port",
    [
        ("connections", $"{Number(Default("listeners.resp.max-connections"))} (`kv-store.listeners.resp.max-connections`), "
            + "within the [limit of open files](../operations/running-a-node.md#open-files)",
            "an error, and the connection is closed"),
        ("arguments of a command", Number(Resp.MaxArguments), Protocol),
        ("names after `COMMAND`", Number(Constant(typeof(CommandCommand), "MaxNames")), Error),
        ("argument", Bytes(Resp.MaxArgumentBytes), Protocol),
        ("payload of `RESTORE`", Bytes(Resp.MaxArgumentBytes),
            $"an error that names the key. Over {Bytes(Resp.MaxDiscardedBytes)}, {Protocol}"),
        ("command", Bytes(Resp.MaxCommandBytes), Protocol),
        ("inline command", Bytes(Resp.MaxInlineBytes), Protocol),
        ("pattern of `KEYS` or `SCAN`", $"{Number(GlobPattern.MaxBytes)} bytes", Error),
        ("keys in one reply to `KEYS`", Number(ListingCommands.MaxKeys), "an error. Use `SCAN`"),
        ("size of one reply to `MGET` or `KEYS`", Bytes(RespLimits.MaxReplyBytes), "an error. Request fewer keys"),
        ("concurrent commands on a connection", Number(Resp.MaxInFlight), Wait),
        ("memory of a connection: arguments, expected replies and unread replies", Bytes(Resp.MaxBytesInFlight), Wait),
        ("time to read replies while that memory is full", $"{Resp.ReadsWithin.TotalSeconds} s", "the connection is closed"),
        ("memory of the requests of all clients", MemoryShare, Wait),
        ("memory of one command, with its copies", "six times that share", "an error"),
        ("time to read or send while other clients wait for that memory", $"{Resp.StallsWithin.TotalSeconds} s",
            "the connection is closed"),
        ("arguments before authentication", $"{Number(Before.MaxArguments)} of {Bytes(Before.MaxArgumentBytes)} each", Protocol),
        ("unread replies before authentication", Bytes(Before.MaxBytesInFlight), Wait),
        ("input that is read behind a blocked command", Bytes(Resp.MaxReadAheadBytes),
            "reading pauses, and a disconnect is noticed only when the command ends"),
        ("rules in one `ACL SETUSER`", $"{AclLimits.MaxRules}, of which {AclLimits.MaxPasswordRules} are passwords", Error),
        ("size of the rules in one `ACL SETUSER`", $"{AclLimits.MaxBytes >> 10} KiB", Error),
        ("entries in `ACL LOG`", Number(AclLog.MaxEntries), "the oldest is dropped"),
        ("`slowlog-max-len`", Number(SlowLog.LengthLimit), Error),
        ("command in `SLOWLOG`", Abbreviation(typeof(SlowLog)), "it is abbreviated"),
        ("command in `MONITOR`", Abbreviation(typeof(Monitors)), "it is abbreviated"),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_publish_and_subscribe() => AssertTable("Publish/subscribe",
    [
        ("channel or pattern", $"{Number(Topic.MaxNameBytes)} bytes", Error),
        ("message", AsValue, Error),
        ($"subscriptions of a node, counting each as its name and {Subscribers.Overhead} bytes",
            "half of the [memory for requests](../operations/sizing.md#when-requests-exceed-their-share)", Error),
        ("unsent messages of a connection", Bytes(Resp.MaxPushBytes), "the connection is closed"),
        ("unsent messages of all connections of a node", "half of the memory for requests",
            "the connections that are furthest behind are closed"),
        ("messages that wait for another node", Bytes(new PubSubOptions().PauseBytes), "`PUBLISH` waits"),
        ("time that a command waits for a node that does not reply", $"{new PubSubOptions().LateAfter.TotalSeconds} s",
            "it proceeds without that node"),
        ("messages that are kept for such a node, or that come from scripts", Bytes(new PubSubOptions().MaxQueuedBytes),
            "further ones are dropped"),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_commands_on_types() => AssertTable("Commands on types",
        [
            ("field name, field value, member or element", AsValue, Error),
            ($"reply, counting {OfCommands("ReplyCollector", "ItemSize")} extra bytes per item",
                Bytes(CommandLimits.MaxAtomicBytes), Error),
            ($"data sorted, copied, dumped, restored or stored by one command, counting {Cell.Overhead} extra bytes "
                + "per member (32 in a list)",
                Bytes(CommandLimits.MaxAtomicBytes), Error),
            ("data that one command reads from an object", Bytes(BatchLimits.MaxRead), Error),
            ("work of a command or transaction",
                $"{Number(OfCommands("WorkBudget", "MaxSteps"))} steps. "
                + $"Reading a member costs {OfCommands("WorkBudget", "Pass")} "
                + $"to {OfCommands("WorkBudget", "Pass") + OfCommands("WorkBudget", "Search")}, writing one "
                + $"{OfCommands("WorkBudget", "Write")}, and every {OfCommands("WorkBudget", "BytesPerStep")} bytes 1",
                Error),
            ("fields of a stream entry together, with their lengths", AsValue, Error),
            ("new entries that `XREADGROUP` delivers from one stream",
                $"{Number(OfCommands("ReadCommands", "MaxDelivered"))} or "
                + Bytes(OfCommands("ReadCommands", "MaxDeliveredBytes")),
                "the next call delivers the rest"),
            ("entries that a trim with `~` and without `LIMIT` removes",
                $"{Number(OfCommands("StreamTrim", "DefaultEntries"))} or {Bytes(OfCommands("StreamTrim", "DefaultBytes"))}",
                "the next trim removes more"),
            ("product of the two string lengths in `LCS`", Number(OfCommands("CommonSubsequence", "MaxPairs")), Error),
            ("bit offset in `SETBIT` and `BITFIELD`",
                $"8 times the bytes of a value, minus 1. A read accepts up to {Number(uint.MaxValue)}", Error),
            ("expiry of a hash field",
                $"2^{long.Log2(Core.Objects.Member.MaxExpiry + 1)} - 1 milliseconds since 1970, in the year 4199", Error),
            ("concurrent `redis-cli --rdb` transfers from a node", Number(SyncCommands.MaxTransfers),
                "`TRYAGAIN`"),
            ("text of a floating-point number", Bytes(OfCommands("FloatLiteral", "MaxBytes")), Error),
            ("concurrent commands on a connection that may return many members",
                Number(RespLimits.MaxRangesInFlight), Wait),
        ]);

    [Fact]
    public void The_manual_has_the_limits_of_transactions() => AssertTable("Transactions",
    [
        ("declared keys of a script, `MSETNX` or transaction in one partition", Number(BatchLimits.MaxKeys), Error),
        ("keys that a script or `SORT` uses, including undeclared and absent ones",
            $"{Number(BatchLimits.MaxUsedKeys)}, with {Bytes(KeyLimits.MaxNameBytes)} of names", Error),
        ("keys that a script changes",
            $"{Number(BatchLimits.MaxChangedKeys)}. Above {Number(BatchLimits.MaxKeys)} in one partition, each counts as "
            + $"{KeyLimits.BytesOfChange} further bytes", Error),
        ("the arguments of `MSET`, `MGET`, `DEL` or `EXISTS`",
            $"{Bytes(CommandLimits.MaxAtomicBytes)}. In each partition, it uses and changes at most as many keys as a script",
            Error),
        ("evaluations in which a script or `SORT` finds its undeclared keys", Number(UndeclaredKeys.MaxEvaluations), Error),
        ("data that a script or command moves between partitions",
            $"{Bytes(CopyLimits.MaxFetchedBytes)} read, {Bytes(CopyLimits.MaxChangedBytes)} written", Error),
        ("commands of a transaction", Number(RespTransaction.MaxCommands), Error),
        ("total size of its commands, and of its replies", $"{Bytes(CommandLimits.MaxAtomicBytes)} each", Error),
        ("values that its keys hold", Bytes(BatchLimits.MaxRead), Error),
        ("keys and values that it writes", Bytes(BatchLimits.MaxWrittenBytes), Error),
        ("intermediate values that its commands produce, such as by `APPEND`", Bytes(Transaction.MaxPut), Error),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_scripts() => AssertTable("Scripts",
    [
        ("run time of a script, or of all scripts in a transaction",
            $"{Number(ScriptLimits.Steps)} steps, and {ScriptLimits.Milliseconds / 1e3} s of processor time", Error),
        ($"further run time for each key beyond {Number(BatchLimits.MaxKeys)}",
            $"{ScriptLimits.StepsPerKey} steps, and {ScriptLimits.MicrosecondsPerKey} µs", Error),
        ("memory of a script, including garbage", Bytes(ScriptLimits.MemoryBytes), Error),
        ($"reply, counting {OfCommands("ResultReader", "BytesPerItem")} extra bytes per item",
            $"{Bytes(ScriptLimits.AnswerBytes)}, {ScriptLimits.Depth} tables deep", Error),
        ("source of a script or library",
            $"{Bytes(ScriptLimits.SourceBytes)}, with {Number(ScriptLimits.Branches)} of `and`, `or`, `elseif`, `break` and `%`",
            Error),
        ("argument of `EVAL`, `EVALSHA` or `FCALL`", AsValue, Error),
        ("keys that a script lists with `KEYS` and `SCAN`",
            $"{Number(KeyListings.MaxKeys)}, with {Bytes(KeyLimits.MaxNameBytes)} of names, in {KeyListings.MaxListings} "
            + "listings", Error),
        ("repetitions and captures in a pattern", Number(ScriptLimits.PatternDepth), "an error inside the script"),
        ("concurrent scripts on a connection", Number(RespLimits.MaxScriptsInFlight), Wait),
        ("scripts cached by a node",
            $"{Number(Constant(typeof(ScriptCache), "MaxScripts"))}, and {Bytes(Constant(typeof(ScriptCache), "MaxBytes"))}",
            "the least recently used script is evicted: `NOSCRIPT`"),
        ("total size of all function libraries", AsValue, Error),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_the_HTTP_API() => AssertTable("HTTP API",
    [
        ("connections",
            $"{Number(Constant(typeof(ListenerBindings), "HttpConnections"))} with TLS, within the limit of open files",
            "503, or the connection is closed"),
        ("values in transit, for all clients together", MemoryShare, "503"),
        ("flushes and drops that `kv backup --list` shows", $"the last {Number(KvStore.Backups.Continuous.Catalog.MaxEvents)}",
            "older ones are not shown, but can still be undone"),
        ("checkpoints of a node (a backup needs one or two)", Number(NodeCheckpoints.Most), "409, and the backup skips the node"),
        ("idle time of a checkpoint", $"{NodeCheckpoints.Lease.TotalMinutes} minutes", "the node deletes it"),
        ("backups that read a node's commit log", Number(KvStore.Backups.Full.NodeLog.MaxReaders), "409"),
        ("commit log kept for backups", "`kv-store.storage.backup-log-bytes`, or the free disk space",
            "the slowest backup needs a new base of that node"),
        ("checkpoint requests that wait for the disk", Number(CheckpointEndpoints.MaxAtWork), "503"),
        ("items in a page or in one `POST`", Number(ObjectItemJson.MaxItems), "400"),
        ("body of such a `POST`", Bytes(Constant(typeof(ObjectEndpoints), "MaxItemsBytes")), "413"),
        ("parameters in a body", Bytes(Constant(typeof(BodyParameters), "MaxBytes")), "413"),
        ("body of a request on an account", Bytes(JsonBody.MaxBytes), "413"),
        ("passwords that an account other than an admin sets in a minute, at one node",
            Number(CredentialEndpoints.MaxOwnPasswordsPerMinute), "429"),
        ("entries in one query of the audit log", Number(AuditEndpoints.MaxEntries), "400"),
        ("history in the web UI", $"one hour, and {KvStore.Http.WebUi.History.ClusterHistory.MaxEvents} events",
            "the oldest is dropped"),
        ("slow commands in the web UI",
            $"{Constant(typeof(SlowLogView), "MaxCommands")}, and {ReportProtocol.MaxSlowCommands} of one node",
            "older ones are not shown"),
        ("nesting of JSON parameters", "one level", "400"),
        ("request line", Bytes(Http.MaxRequestLineSize), "414, and the connection is closed"),
        ("request headers", $"{Http.MaxRequestHeaderCount}, and {Bytes(Http.MaxRequestHeadersTotalSize)} in total",
            "431, and the connection is closed"),
    ]);

    [Fact]
    public void The_manual_has_the_limits_of_settings_files() => AssertTable("Settings files",
    [
        ("file with all its includes", $"{Number(OfNode("HoconSettings", "LongestText"))} characters. "
            + $"An included file counts as at least {Number(OfNode("HoconSettings", "ShortestText"))}", Error),
        ("nesting of sections and lists, and names in a path", Number(OfNode("HoconReader", "MaxDepth")), Error),
        ("path", $"{Number(OfNode("HoconReader", "LongestPath"))} characters", Error),
        ("nesting of includes", Number(OfNode("HoconReader", "MaxIncludes")), Error),
        ("expansion of one `${NAME}`", $"{Number(OfNode("HoconSettings", "LongestReferred"))} characters", Error),
        ("all expansions together", $"{Number(OfNode("HoconSettings", "MaxReferred"))} characters", Error),
    ]);

    private static long Default(string setting) => ConfigurationFiles.Reference.GetByteSize($"kv-store.{setting}")!.Value;

    private static long OfCommands(string type, string name) => Constant(typeof(ParsedCommand).Assembly, type, name);

    private static long OfNode(string type, string name) => Constant(typeof(NodeSettings).Assembly, type, name);

    private static string Abbreviation(Type log) =>
        $"{Number(Constant(log, "MaxWords"))} words of {Bytes(Constant(log, "MaxWordBytes"))} each";
}

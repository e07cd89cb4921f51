using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Core.Buckets;
using KvStore.Ports.Keys;
using KvStore.Ports.Security;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>The options of REPLCONF that a client must set before SYNC.</summary>
[Flags]
internal enum SyncOptions
{
    None = 0,

    /// <summary>The client accepts a file that ends with a marker, instead of beginning with its length.</summary>
    EndMarker = 1,

    /// <summary>The client expects no commands after the file, so it is not a replica.</summary>
    FileOnly = 2,

    /// <summary>The client wants the function libraries without the keys, as <c>redis-cli --functions-rdb</c> does.</summary>
    FunctionsOnly = 4,
}

/// <summary>
/// The part of Redis's replication protocol that <c>redis-cli --rdb</c> uses. A replica is refused, because it would stay at
/// the state of the file while reporting that it is up to date. Thread-safe.
/// </summary>
internal sealed class SyncCommands(KeySpaces spaces)
{
    /// <summary>The maximum number of files that a node sends at a time.</summary>
    public const int MaxTransfers = 2;

    public const string NoReplicas =
        "a cluster has no single order of writes to send to a replica; copy the data with kv export or redis-cli --rdb";

    private const int MarkerLength = 40;

    /// <summary>A replica sends SYNC when PSYNC has failed.</summary>
    private static readonly RespReply.Error NotForReplicas = new(
        "ERR", $"SYNC requires REPLCONF capa eof rdb-only 1: {NoReplicas}. Nothing was done.");

    private int _transfers;

    public IEnumerable<RespCommandInfo> All() =>
    [
        RespCommandGroup.Server.Sync(
            "REPLCONF", -1, CommandFlags.ChangesSession, "Sets the options that redis-cli --rdb sends before SYNC.", Configure),
        RespCommandGroup.Server.Sync(
            "SYNC", 1, CommandFlags.TouchesAnyKey,
            "Sends all databases as an RDB file, for redis-cli --rdb. The file is not a point-in-time snapshot.", Sync)
            with { InEventual = RedisCompatibility.Eventual, InStrong = RedisCompatibility.Eventual },
    ];

    private static RespReply Configure(RespRequest request)
    {
        var arguments = request.Arguments;
        var options = request.Session.SyncOptions;
        if (arguments.Count % 2 != 0) return RespArguments.Syntax;
        for (var i = 0; i < arguments.Count; i += 2)
        {
            switch (RespArguments.Keyword(arguments[i]), RespArguments.Keyword(arguments[i + 1]))
            {
                case ("CAPA", "EOF"):
                    options |= SyncOptions.EndMarker;
                    break;
                case ("RDB-ONLY", var value):
                    options = value == "1" ? options | SyncOptions.FileOnly : options & ~SyncOptions.FileOnly;
                    break;
                case ("RDB-FILTER-ONLY", "FUNCTIONS") when !RdbTransfer.MayReadLibraries(request.Session.Rights):
                    return new RespReply.Error(
                        "NOPERM",
                        $"this account may not read bucket '{FunctionBucket.Name}'. Nothing was done. Use another one.");
                case ("RDB-FILTER-ONLY", "FUNCTIONS"):
                    options |= SyncOptions.FunctionsOnly;
                    break;
                case ("RDB-FILTER-ONLY", _):
                    return new RespReply.Error(
                        "ERR", $"Unsupported rdb-filter-only option: {Encoding.UTF8.GetString(arguments[i + 1].Span)}");
                case ("CAPA" or "LISTENING-PORT" or "IP-ADDRESS" or "RDB-NO-COMPRESS" or "RDB-NO-CHECKSUM", _):
                    break;
                default:
                    return new RespReply.Error(
                        "ERR", $"Unrecognized REPLCONF option: {Encoding.UTF8.GetString(arguments[i].Span)}");
            }
        }
        request.Session.SyncOptions = options;
        return RespReply.Ok;
    }

    private RespReply Sync(RespRequest request) =>
        !request.Session.SyncOptions.HasFlag(SyncOptions.EndMarker | SyncOptions.FileOnly) ? NotForReplicas
        : new RespReply.Streamed(Transfer(new RdbTransfer(spaces, request.Session), request.Cancelled));

    /// <summary>The limit is checked here, because a connection may close before it reads any of its reply.</summary>
    private async IAsyncEnumerable<ReadOnlyMemory<byte>> Transfer(
        RdbTransfer file, [EnumeratorCancellation] CancellationToken cancelled)
    {
        try
        {
            if (Interlocked.Increment(ref _transfers) > MaxTransfers)
            {
                yield return Encoding.ASCII.GetBytes(
                    $"-TRYAGAIN this node is already sending {MaxTransfers} RDB files. Nothing was done. Try another node.\r\n");
                yield break;
            }
            var marker = NewCredentials.Token(MarkerLength);
            yield return Encoding.ASCII.GetBytes($"$EOF:{marker}\r\n");
            await foreach (var chunk in file.Chunks(cancelled)) yield return chunk;
            yield return Encoding.ASCII.GetBytes(marker);
        }
        finally
        {
            Interlocked.Decrement(ref _transfers);
        }
    }
}

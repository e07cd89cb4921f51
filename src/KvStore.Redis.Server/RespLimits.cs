using KvStore.Node.Memory;
using KvStore.Ports;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Server.Pushes;

namespace KvStore.Redis.Server;

/// <summary>
/// The parser and memory limits of a connection. Exceeding a parser limit is a protocol error, which closes the connection after
/// the reply. A command that would exceed a memory limit waits.
/// </summary>
internal sealed record RespLimits
{
    /// <summary>The maximum total size of the values in one reply. A larger MGET is refused.</summary>
    public const int MaxReplyBytes = CommandLimits.MaxGathered;

    /// <summary>The maximum numbers of a connection's unfinished scripts, and commands that may return many members.</summary>
    public const int MaxScriptsInFlight = 16, MaxRangesInFlight = 8;

    /// <summary>The limits of an unauthenticated connection: enough to authenticate, but not for anything expensive.</summary>
    public static readonly RespLimits BeforeAuthentication = new()
    {
        MaxArguments = 10,
        MaxArgumentBytes = 16 * 1024,
        MaxDiscardedBytes = 0,
        MaxCommandBytes = 32 * 1024,
        MaxInlineBytes = 16 * 1024,
        MaxBytesInFlight = 64 * 1024,
    };

    /// <summary>The maximum number of arguments, including the name. As in Redis, a longer array is a protocol error.</summary>
    public int MaxArguments { get; init; } = 1024 * 1024;

    /// <summary>
    /// The maximum size of an argument. It exceeds the value limit, so that an oversized value gets a specific error.
    /// </summary>
    public int MaxArgumentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// The maximum size of a RESTORE payload over <see cref="MaxArgumentBytes"/> that is read and discarded. Closing the
    /// connection instead would lose the keys that MIGRATE has sent after it.
    /// </summary>
    public long MaxDiscardedBytes { get; init; } = 64L * 1024 * 1024 * 1024;

    /// <summary>The maximum size of a whole command, which bounds the parser's memory per connection.</summary>
    public int MaxCommandBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The maximum size of a value (<c>kv-store.limits.value-bytes</c>). A larger one is refused before its command waits.
    /// </summary>
    public int MaxValueBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// The maximum part of <see cref="Memory"/> that one connection holds. Reading pauses at this limit. It fits the replies to a
    /// few hundred thousand small commands, for clients that send everything before they read.
    /// </summary>
    public long MaxBytesInFlight { get; init; } = 128 * 1024 * 1024;

    /// <summary>The maximum size of an inline command ("GET key").</summary>
    public int MaxInlineBytes { get; init; } = 64 * 1024;

    /// <summary>The maximum number of unfinished commands per connection.</summary>
    public int MaxInFlight { get; init; } = 1024;

    /// <summary>
    /// The time that a client may leave replies unread while they block further input; then its connection is closed. Otherwise,
    /// a client that reads only after sending everything would deadlock with the server.
    /// </summary>
    public TimeSpan ReadsWithin { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The maximum size of a connection's unsent pushes; beyond it, the connection is closed.</summary>
    public long MaxPushBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// The maximum input that is read behind a blocked command. Beyond it, a disconnect is noticed only when the command ends.
    /// </summary>
    public long MaxReadAheadBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The part of <see cref="Memory"/> that unsent pushes hold. Null: only the limit per connection applies.</summary>
    public PushMemory? Pushes { get; init; }

    /// <summary>The memory that all connections share. Null: no limit.</summary>
    public RequestMemory? Memory { get; init; }

    /// <summary>
    /// The time that a client may keep other clients waiting for <see cref="Memory"/> while it neither reads its replies nor
    /// completes its command; then its connection is closed.
    /// </summary>
    public TimeSpan StallsWithin { get; init; } = RequestMemory.StallsWithin;

    /// <summary>The limits of a node with the gateway's settings.</summary>
    public static RespLimits Of(KeyValueGateway gateway) => new()
    {
        MaxValueBytes = gateway.MaxValueBytes, Memory = gateway.Memory, Pushes = new PushMemory(gateway.Memory),
    };
}

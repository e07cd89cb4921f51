using KvStore.Ports.Runtime;

namespace KvStore.Redis.Server;

/// <summary>
/// Replaces an error's code with BUSY, which no client retries, where it would make a client repeat other commands too.
/// docs/reference/redis-differences.md has the clients' rules.
/// <para>Owner: one connection. Its reader reports the input, and its reply writer the replies.</para>
/// </summary>
internal sealed class RetryCodes(RespSession session)
{
    /// <summary>RESP does not mark the end of a pipeline, so an error waits this long for a command behind its own.</summary>
    private static readonly TimeSpan PipelineGap = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The first TCP segment of a pipeline holds more than this. Behind a longer command, the rest can be delayed for any time.
    /// </summary>
    private const int SegmentBytes = 512;

    /// <summary>The names in CLIENT SETINFO of the libraries that repeat no applied command after TRYAGAIN.</summary>
    private static readonly string[] SafeLibraries = ["ioredis", "node-redis", "redis-py", "jedis", "Lettuce", "SE.Redis"];

    /// <summary>The commands that have been parsed, that have begun to arrive, and that have been answered.</summary>
    private long _parsed, _begun, _answered;

    /// <summary>Whether the client has sent the next command to be answered without waiting for the previous reply.</summary>
    private bool _isPreceded;

    private bool IsFollowed => Volatile.Read(ref _begun) > _answered + 1;

    /// <summary>Whether some client repeats a whole pipeline after this code.</summary>
    public static bool RepeatsPipeline(RespReply.Error error) => error.Code is "TRYAGAIN" or "LOADING" or "CLUSTERDOWN";

    /// <summary>Returns the reply to a command whose transaction has been applied, and so must not be repeated.</summary>
    public static RespReply InTransaction(RespReply reply) =>
        reply is RespReply.Error error && RepeatsPipeline(error) ? AsBusy(error) : reply;

    /// <summary>Reports input that has not been parsed.</summary>
    public void OnInput() => Volatile.Write(ref _begun, _parsed + 1);

    public void OnCommand(bool hasMoreInput)
    {
        _parsed++;
        if (hasMoreInput) OnInput();
    }

    /// <summary>Reports that the next reply is about to be written.</summary>
    public void OnReply()
    {
        _isPreceded = IsFollowed;
        _answered++;
    }

    /// <summary>Returns the error to send as the next reply, in place of one for which <see cref="RepeatsPipeline"/>.</summary>
    public async ValueTask<RespReply.Error> Choose(PipelinedCommand command, RespReply.Error error, CancellationToken closed)
    {
        // TRYAGAIN repeats a pipeline only as its first reply, and the other codes at any position.
        if (error.Code == "TRYAGAIN" && (_isPreceded || command.Name == "EXEC" || HasSafeLibrary())) return error;
        if (_isPreceded || IsFollowed || command.ArgumentBytes > SegmentBytes) return AsBusy(error);
        await session.Runtime.Time.Delay(PipelineGap, closed);
        return IsFollowed ? AsBusy(error) : error;
    }

    private static RespReply.Error AsBusy(RespReply.Error error) => error with { Code = "BUSY" };

    /// <summary>A framework appends its own name in parentheses.</summary>
    private bool HasSafeLibrary() => SafeLibraries.Contains($"{session.Library}".Split('(')[0]);
}

using System.Buffers.Text;
using KvStore.Core.Calls;
using KvStore.Core.StrongCalls;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// KvStore's own commands, which expose versions. KV.GET returns all siblings and the causal context. KV.PUT and KV.DEL take that
/// context, and create a sibling without one. A key in a strong bucket has one value and a version, and VERSION makes the write a
/// compare-and-set.
/// </summary>
internal static class VersionCommands
{
    public static IEnumerable<RespCommandInfo> All(KeyAccess keys) =>
    [
        Define("KV.GET", -2, CommandFlags.Reads,
            "Returns all siblings and the causal context. [BUCKET b] [N|R|PR n] [SLOPPY|STRICT] [MONOTONIC]",
                request => Get(keys, request)),
        Define("KV.PUT", -3, CommandFlags.Stores | CommandFlags.Available,
            "Writes a value that replaces the versions in the context. "
            + "[CONTEXT token | VERSION n] [BUCKET b] [N|W|PW|DW n] [SLOPPY|STRICT] [EX s|PX ms|EXAT s|PXAT ms]",
            request => Write(keys, request, request.Arguments[1])),
        Define("KV.DEL", -2, CommandFlags.Removes | CommandFlags.Available,
            "Deletes the versions in the context. Takes the options of KV.PUT.",
                request => Write(keys, request, value: null))
            with { MajorityOptions = new("no CONTEXT", LacksContext) },
    ];

    private static RespCommandInfo Define(
        string name, int arity, CommandFlags flags, string summary, Func<RespRequest, ValueTask<RespResult>> execute) =>
        RespCommandGroup.Strings.Async(name, arity, flags, summary, execute)
            with { Keys = KeyPositions.One, InEventual = RedisCompatibility.Exact };

    private static bool LacksContext(Arguments arguments) =>
        !arguments.From(1).Any(option => ArgumentParser.Option(option) == "CONTEXT");

    private static async ValueTask<RespResult> Get(KeyAccess keys, RespRequest request)
    {
        if (!VersionArguments.Parse(request, keys.Spaces).TryGet(out var options, out var problem))
            return RespArguments.Error(problem);
        if (!RespArguments.Key(options.Bucket.Name, request.Arguments[0]).TryGet(out var key, out problem))
            return RespArguments.Error(problem);
        if (!(await keys.Spaces.Versions.Read(key, options, request.Cancelled)).TryGet(out var found, out problem))
            return RespArguments.Error(problem);
        return found.Version is { } version ? StrongReply(found, version) : new RespReply.Map(
        [
            Entry("siblings", new RespReply.Array([.. found.Values.Select(value => new RespReply.Bulk(value))])),
            Entry("context", Token(found.Context)),
            .. Tally(found.Tally),
        ]);
    }

    private static async ValueTask<RespResult> Write(KeyAccess keys, RespRequest request, ReadOnlyMemory<byte>? value)
    {
        if (!VersionArguments.Parse(request, keys.Spaces).TryGet(out var options, out var problem))
            return RespArguments.Error(problem);
        if (!RespArguments.Key(options.Bucket.Name, request.Arguments[0]).TryGet(out var key, out problem))
            return RespArguments.Error(problem);
        if (keys.TooLarge(value?.Length ?? 0) is { } tooLarge) return tooLarge;
        if (options is
            {
                Bucket.IsStrong: true,
                Expected: StrongExpectation.HasVersion { Version: var expected },
                ExpiresAt: 0,
                Context.IsEmpty: true,
            })
            return await keys.Run(
                request with { Bucket = options.Bucket.Name, Arguments = OfVersion(request.Arguments[0], value, expected) });
        if (!(await keys.Spaces.Versions.Write(key, value, options, request.Cancelled)).TryGet(out var done, out problem))
            return RespArguments.Error(problem);
        return done.Version is { } version ? StrongReply(done, version) : new RespReply.Map(
        [
            Entry("context", Token(done.Context)),
            .. Tally(done.Tally),
            Entry("durable", RespArguments.Integer(done.Tally.Durable)),
            Entry("hints", RespArguments.Integer(done.Tally.Hints)),
        ]);
    }

    /// <summary>Builds the arguments to forward to the leader, without the options that the listener has handled.</summary>
    private static ReadOnlyMemory<byte>[] OfVersion(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value, ulong expected)
    {
        ReadOnlyMemory<byte>[] condition = ["VERSION"u8.ToArray(), ArgumentParser.OfInteger((long)expected)];
        return value is { } bytes ? [key, bytes, .. condition] : [key, .. condition];
    }

    private static RespReply.Map StrongReply(Versions found, ulong version) => new(
    [
        Entry("value", found.Values is [var bytes] ? new RespReply.Bulk(bytes) : RespReply.Null),
        Entry("version", new RespReply.Integer((long)version)),
    ]);

    private static IEnumerable<KeyValuePair<RespReply, RespReply>> Tally(OperationTally tally) =>
        [Entry("primaries", RespArguments.Integer(tally.Primaries)), Entry("fallbacks", RespArguments.Integer(tally.Fallbacks))];

    private static RespReply Token(ReadOnlyMemory<byte> context) => RespReply.OfText(Base64Url.EncodeToString(context.Span));

    private static KeyValuePair<RespReply, RespReply> Entry(string name, RespReply value) =>
        KeyValuePair.Create(RespReply.OfText(name), value);
}

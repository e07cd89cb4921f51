using KvStore.Node.Routing;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Tracking;
using static KvStore.Redis.Commands.CommandTips;

namespace KvStore.Redis.Server.Scripts;

/// <summary>
/// EVAL, FCALL and related commands. The listener looks up the source and sends it with the command, so leaders need not know any
/// script. Thread-safe.
/// </summary>
internal sealed class ScriptingCommands(KeyAccess keys)
{
    private static readonly Problem NoScript = new("NOSCRIPT", "No matching script. Please use EVAL.");

    private readonly ScriptCache _scripts = new();
    private readonly StoredFunctions _functions = new(keys.Spaces);
    private volatile FunctionCatalogue _reported = FunctionCatalogue.Empty;

    public IEnumerable<RespCommandInfo> All() =>
    [
        RunsSource("EVAL", "Runs a Lua script atomically."),
        RunsSource("EVAL_RO", "Like EVAL, for a read-only script."),
        RunsCached("EVALSHA", "Like EVAL, for a script that this node has cached under its SHA-1."),
        RunsCached("EVALSHA_RO", "Like EVALSHA, for a read-only script."),
        Runs("FCALL", ByName, "Like EVAL, for a function in a loaded library."),
        Runs("FCALL_RO", ByName, "Like FCALL, for a function with the no-writes flag."),
        RespCommandGroup.Scripting.Sync("SCRIPT", -2, CommandFlags.TouchesAnyKey,
            "Manages this node's script cache: LOAD, EXISTS, FLUSH.", request => Script(request.Arguments)) with
        {
            Subcommands =
            [
                new("EXISTS", -3, $"{AllShards} {LogicalAnd}"), new("FLUSH", -2, $"{AllNodes} {AllSucceeded}"), new("HELP", 2),
                new("KILL", 2, $"{AllShards} {OneSucceeded}"), new("LOAD", 3, $"{AllNodes} {AllSucceeded}"),
            ],
        },
        new FunctionCommand(_functions, keys.Spaces).Define(),
    ];

    /// <summary>Updates the libraries' figures in <see cref="Usage"/>, if they can be read in time.</summary>
    public async Task ReadLibraries(TimeSpan timeout, CancellationToken cancelled)
    {
        var read = _functions.Read(cancelled);
        await read.WaitAsync(timeout, keys.Spaces.Gateway.Time, cancelled).IgnoringFailure();
        if (read.IsCompletedSuccessfully && (await read).TryGet(out var catalogue, out _)) _reported = catalogue;
    }

    public ScriptUsage Usage()
    {
        var (scripts, bytes) = _scripts.Usage();
        var libraries = _reported.Libraries;
        return new ScriptUsage(
            scripts, bytes, libraries.Count, libraries.Sum(one => one.Functions.Count), libraries.Sum(one => one.Source.Length));
    }

    private static bool OnlyReads(string name) => name.EndsWith("_RO", StringComparison.Ordinal);

    private RespCommandInfo RunsSource(string name, string summary) => Runs(name, BySource, summary) with
    {
        UsesOnlyDeclaredKeys = arguments => _scripts.IsProven(ScriptSource.DigestOf(arguments[0].Span)),
    };

    private RespCommandInfo RunsCached(string name, string summary) => Runs(name, ByDigest, summary) with
    {
        AwaitsEarlier = MustWait,
        UsesOnlyDeclaredKeys = arguments => _scripts.IsProven(RespArguments.Text(arguments[0])),
    };

    private RespCommandInfo Runs(string name, Func<RespRequest, ValueTask<Outcome<Invocation>>> resolve, string summary) =>
        RespCommandGroup.Scripting.Async(
            name, -3,
            CommandFlags.CountsKeys | CommandFlags.UsesColocatedKeys
                | (OnlyReads(name) ? CommandFlags.Reads : CommandFlags.Stores | CommandFlags.NeedsMajority),
            summary,
            async request => (await ToSend(request, resolve)).TryGet(out var sent, out var problem)
                ? WithDiskAdvice(sent, ScriptReads.ReplyOf(request, (await keys.Run(request, sent)).Reply))
                : RespArguments.Error(problem)) with { Resolve = request => ToSend(request, resolve), AwaitsEarlier = HasNoKeys };

    /// <summary>
    /// A leader admits a script before it knows what the script does, so advice to delete keys would not help its sender.
    /// </summary>
    private RespReply WithDiskAdvice(Invocation script, RespReply reply)
    {
        if (reply is not RespReply.Error { Code: "TRYAGAIN" } refusal || OnlyReads(script.Name)) return reply;
        var namesDisk = refusal.Text.StartsWith(ExplainedRefusal.DiskIsFull, StringComparison.Ordinal);
        if (!namesDisk && !keys.Spaces.Gateway.IsDiskFull()) return reply;
        var cause = namesDisk ? "" : " This node's disk is full.";
        return refusal with
        {
            Text = $"{refusal.Text.TrimEnd('.')}.{cause} A script can need disk space even if it only deletes, "
                + "so use commands such as DEL or HDEL outside a script.",
        };
    }

    private static async ValueTask<Outcome<Invocation>> ToSend(
        RespRequest request, Func<RespRequest, ValueTask<Outcome<Invocation>>> resolve) =>
        (await resolve(request)).TryGet(out var script, out var problem) ? ScriptReads.ToSend(request, script) : problem;

    /// <summary>Such a script may still use keys, or publish a message about earlier writes.</summary>
    private static bool HasNoKeys(IReadOnlyList<ReadOnlyMemory<byte>> arguments) => arguments[1].Span is [(byte)'0'];

    private bool MustWait(IReadOnlyList<ReadOnlyMemory<byte>> arguments) => HasNoKeys(arguments) || IsUnknown(arguments);

    /// <summary>
    /// Whether the script is not cached yet. Clients pipeline EVALSHA right after one EVAL, even for other keys.
    /// </summary>
    private bool IsUnknown(IReadOnlyList<ReadOnlyMemory<byte>> arguments) => Find(arguments[0]) is null;

    private byte[]? Find(ReadOnlyMemory<byte> digest) => _scripts.Find(RespArguments.Text(digest));

    private ValueTask<Outcome<Invocation>> BySource(RespRequest request) =>
        _scripts.Add(request.Arguments[0], out _) is { } wrong ? new(Problem.Wrong(wrong.Text)) : KeyAccess.AsSent(request);

    private ValueTask<Outcome<Invocation>> ByDigest(RespRequest request) => Find(request.Arguments[0]) is { } source
        ? new(new Invocation(OnlyReads(request.Name) ? "EVAL_RO" : "EVAL", [source, .. request.Arguments.Skip(1)]))
        : new(NoScript);

    private async ValueTask<Outcome<Invocation>> ByName(RespRequest request)
    {
        if (!(await _functions.Read(request.Cancelled)).TryGet(out var catalogue, out var problem)) return problem;
        if (catalogue.Find(RespArguments.Text(request.Arguments[0])) is not var (library, function))
            return Problem.Wrong("Function not found");
        if (OnlyReads(request.Name) && !function.NeverWrites) return Problem.Wrong(ScriptCommands.MayWrite.Text);
        return new Invocation(function.NeverWrites ? "FCALL_RO" : "FCALL", [.. request.Arguments, library.Source]);
    }

    private RespReply Script(IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var keyword = RespArguments.Keyword(arguments[0]);
        switch ((keyword, arguments.Count))
        {
            case ("LOAD", 2):
                return _scripts.Add(arguments[1], out var digest) is { } wrong ? Replies.Of(wrong) : RespReply.OfText(digest);
            case ("EXISTS", > 1):
                return new RespReply.Array(
                    [.. arguments.Skip(1).Select(name => Find(name) is null ? RespReply.Zero : RespReply.One)]);
            case ("FLUSH", _):
                if (!Subcommands.IsFlush(arguments))
                    return new RespReply.Error("ERR", "SCRIPT FLUSH only support SYNC|ASYNC option");
                _scripts.Clear();
                return RespReply.Ok;
            case ("DEBUG", _):
                return new RespReply.Error(
                    "ERR", "SCRIPT DEBUG is not offered. Nothing was done. Debug the script with redis-server.");
            default:
                return Subcommands.Other(
                    "SCRIPT", arguments, ["LOAD <script>", "EXISTS <sha1> [<sha1> ...]", "FLUSH [ASYNC|SYNC]"]);
        }
    }
}

/// <summary>This node's cached scripts and the cluster's function libraries. Sizes are those of the source text.</summary>
internal readonly record struct ScriptUsage(int Scripts, long ScriptBytes, int Libraries, int Functions, long LibraryBytes);

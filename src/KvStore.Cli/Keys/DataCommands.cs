using System.Buffers.Text;
using System.CommandLine;
using System.Text;
using System.Text.Unicode;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Cli.Keys;

/// <summary>kv put, get and delete: one key, through the .NET client.</summary>
internal static class DataCommands
{
    /// <summary>The highest value size limit that nodes can be configured with.</summary>
    private const int MaxValueBytes = Core.Calls.RestoreBatch.MaxValueBytes;

    /// <summary>
    /// The name of the quorum options in error messages. Strong buckets reject them, because they use majorities.
    /// </summary>
    private const string Numbers = "a quorum option";

    public static IEnumerable<Command> Create() => [Put(), Get(), Delete(), IncrementCommand.Create()];

    private static Command Put()
    {
        var name = new KeyNameArguments();
        var request = new RequestOptions(isRead: false);
        var value = new Argument<string>("value") { Description = "the value; - reads it from stdin" };
        var context = ContextOption();
        var sibling = new Option<bool>("--sibling") { Description = "add the value as a sibling, and keep the existing values" };
        var ttl = new Option<double?>("--ttl") { Description = "seconds until the value is deleted" };
        var version = VersionOption();
        var unchanged = UnchangedOption();
        var absent = new Option<bool>("--if-absent") { Description = "write only if the key has no value" };
        return HttpVerb.Create(
            "put", "Write a value. It replaces the current value, or with --context or --version only what was read.",
            async verbContext =>
            {
                var parsed = verbContext.Parsed;
                CheckAlone(parsed, request, absent, unchanged, context, version, sibling);
                CheckAlone(parsed, request, unchanged, context, version, sibling);
                var key = KeyOf(name, parsed);
                var token = TokenOf(parsed, context);
                var seen = TokenOf(parsed, unchanged);
                var bytes = await ValueOf(parsed.GetValue(value)!, verbContext.Cancelled);
                var life = TimeToLiveOf(parsed.GetValue(ttl));
                var options = new PutOptions { Bucket = RequestOptions.BucketOf(name, parsed) };
                await using var client = await DataAccess.Connect(verbContext, request.Timeout(parsed));
                options = options with { ExpiresAt = await client.GetTimeAsync(verbContext.Cancelled) + life, TimeToLive = life };
                var strong = await StrongKeyVerbs.Find(client, options.Bucket);
                var expected = StrongKeyVerbs.Version(strong, parsed.GetValue(version), seen);
                options = options with { Quorum = await request.QuorumOf(parsed, client, options.Bucket) };
                if (strong is null)
                {
                    if (parsed.GetValue(sibling)) await RequireSiblings(client, options.Bucket ?? BucketName.Default);
                    return await Write(verbContext, () =>
                        parsed.GetValue(absent) ? client.PutIfAbsentAsync(key, bytes, options, verbContext.Cancelled)
                        : seen is { } read ? client.PutIfUnchangedAsync(key, bytes, read, options, verbContext.Cancelled)
                        : parsed.GetValue(sibling) || token is not null
                            ? client.PutAsync(key, bytes, token ?? default, options, verbContext.Cancelled)
                        : client.OverwriteAsync(key, bytes, options, verbContext.Cancelled));
                }
                StrongKeyVerbs.Refuse(
                    strong, ("--context", token is not null), ("--sibling", parsed.GetValue(sibling)),
                    (Numbers, request.HasNumbers(parsed)));
                var terms = new StrongPutOptions
                {
                    ExpectedVersion = expected,
                    OnlyIfAbsent = parsed.GetValue(absent),
                    ExpiresAt = options.ExpiresAt,
                    TimeToLive = life,
                };
                return StrongKeyVerbs.SayWritten(
                    verbContext, await Checked(() => strong.WriteAsync(key, bytes, terms, verbContext.Cancelled)));
            },
            [.. name.All, value, context, version, absent, unchanged, sibling, ttl, .. request.All]);
    }

    private static async Task RequireSiblings(KvClient client, BucketName bucket)
    {
        if ((await client.GetRingAsync()).Buckets.Find(bucket) is not { Policy: BucketPolicy.LastWriterWins }) return;
        throw new CliException(
            ExitCode.Usage,
            $"bucket '{bucket}' keeps only the latest value, so --sibling would replace it; nothing was done. Leave it out.");
    }

    private static Command Delete()
    {
        var name = new KeyNameArguments();
        var request = new RequestOptions(isRead: false);
        var context = ContextOption();
        var version = VersionOption();
        var unchanged = UnchangedOption();
        return HttpVerb.Create(
            "delete", "Delete a key. With --context or --version, delete only what was read.",
            async verbContext =>
            {
                var parsed = verbContext.Parsed;
                CheckAlone(parsed, request, unchanged, context, version);
                var key = KeyOf(name, parsed);
                var token = TokenOf(parsed, context);
                var seen = TokenOf(parsed, unchanged);
                var options = new PutOptions { Bucket = RequestOptions.BucketOf(name, parsed) };
                await using var client = await DataAccess.Connect(verbContext, request.Timeout(parsed));
                var strong = await StrongKeyVerbs.Find(client, options.Bucket);
                var expected = StrongKeyVerbs.Version(strong, parsed.GetValue(version), seen);
                options = options with { Quorum = await request.QuorumOf(parsed, client, options.Bucket) };
                // An empty context covers nothing. As a condition, it tells the user if the key has been written since.
                if (strong is null && token is { IsNone: true }) seen = token;
                if (seen is { } read)
                    return await Write(
                        verbContext, () => client.DeleteIfUnchangedAsync(key, read, options, verbContext.Cancelled));
                if (strong is null)
                    return await Write(
                        verbContext, () => client.DeleteAsync(key, token ?? default, options, verbContext.Cancelled));
                StrongKeyVerbs.Refuse(strong, ("--context", token is not null), (Numbers, request.HasNumbers(parsed)));
                return StrongKeyVerbs.SayWritten(verbContext, await strong.DeleteAsync(key, expected, verbContext.Cancelled));
            },
            [.. name.All, context, version, unchanged, .. request.All]);
    }

    private static Command Get()
    {
        var name = new KeyNameArguments();
        var request = new RequestOptions(isRead: true);
        var raw = new Option<bool>("--raw") { Description = "print only the bytes of the value, without a newline" };
        return HttpVerb.Create(
            "get", "Read a key. Prints its value, all siblings, or all items of its type. Exit code 5: there is no value.",
            async verbContext =>
            {
                var parsed = verbContext.Parsed;
                var key = KeyOf(name, parsed);
                await using var client = await DataAccess.Connect(verbContext, request.Timeout(parsed));
                var bucket = RequestOptions.BucketOf(name, parsed);
                var options = new GetOptions { Bucket = bucket, Quorum = await request.QuorumOf(parsed, client, bucket) };
                if (await StrongKeyVerbs.Find(client, options.Bucket) is { } strong)
                {
                    StrongKeyVerbs.Refuse(strong, (Numbers, request.HasNumbers(parsed)));
                    var current = await strong.GetAsync(key, verbContext.Cancelled);
                    if (current.Status != StrongStatus.WrongType)
                        return await StrongKeyVerbs.Show(verbContext, current, parsed.GetValue(raw));
                }
                else if (await client.GetAsync(key, options, verbContext.Cancelled) is { Status: not ReadStatus.WrongType } found)
                    return await Show(verbContext, found, parsed.GetValue(raw));
                return await ObjectPrinter.Show(
                    verbContext, client, new BucketKey(options.Bucket ?? BucketName.Default, key), parsed.GetValue(raw));
            },
            [.. name.All, raw, .. request.All]);
    }

    /// <summary>
    /// Runs a write. If the client rejects it before sending, as it does an oversized value, reports a usage error.
    /// </summary>
    private static async Task<T> Checked<T>(Func<Task<T>> write)
    {
        try
        {
            return await write();
        }
        catch (ArgumentException problem)
        {
            throw new CliException(ExitCode.Usage, problem.Message);
        }
    }

    private static async Task<int> Write(VerbContext verbContext, Func<Task<WriteResult>> write)
    {
        var result = await Checked(write);
        if (verbContext.WantsJson)
            Json.Write(new
            {
                schema = 1,
                outcome = OutcomeOf(result.Status),
                message = result.Problem,
                context = result.Context.ToString(),
                tally = Tally(result.Tally),
                attempts = result.Attempts,
                mismatch = result.Status == WriteStatus.Mismatch,
            });
        else if (result.IsDone) Console.WriteLine("OK");
        return End(verbContext, result.Status, result.Problem);
    }

    internal static string OutcomeOf(WriteStatus status) =>
        status switch { WriteStatus.Done => "done", WriteStatus.Unknown => "unknown", _ => "refused" };

    internal static int End(VerbContext verbContext, WriteStatus status, string problem)
    {
        if (status == WriteStatus.Done) return ExitCode.Done;
        var code = status == WriteStatus.Unknown ? ExitCode.Unknown : ExitCode.Failed;
        return verbContext.WantsJson ? code : throw new CliException(code, problem);
    }

    private static async Task<int> Show(VerbContext verbContext, ReadResult result, bool raw)
    {
        var code = result.IsFound ? ExitCode.Done : result.IsKnown ? ExitCode.Absent : ExitCode.Failed;
        if (verbContext.WantsJson)
        {
            Json.Write(new
            {
                schema = 1,
                found = result.IsFound,
                known = result.IsKnown,
                message = result.Problem,
                values = result.Siblings.Select(Shown),
                context = result.Context.ToString(),
                tally = Tally(result.Tally),
                attempts = result.Attempts,
            });
            return code;
        }
        if (!result.IsKnown) throw new CliException(code, result.Problem);
        if (raw && result.Siblings.Count > 1)
            throw new CliException(
                ExitCode.Failed,
                $"the key has {result.Siblings.Count} siblings, and --raw prints only one value; "
                + "nothing was printed. Leave out --raw.");
        await using var output = Console.OpenStandardOutput();
        foreach (var value in result.Siblings)
        {
            await output.WriteAsync(raw ? value : TerminalEscaping.ForOutput(value), verbContext.Cancelled);
            if (!raw) await output.WriteAsync("\n"u8.ToArray(), verbContext.Cancelled);
        }
        if (result.Siblings.Count == 0) HttpVerb.Remark("kv: there is no value.");
        if (result.Siblings.Count > 1)
            HttpVerb.Remark(
                $"{result.Siblings.Count} siblings. Merge them, and write the result with --context {result.Context}");
        return code;
    }

    internal static object Shown(ReadOnlyMemory<byte> value) => Utf8.IsValid(value.Span)
        ? new { text = Encoding.UTF8.GetString(value.Span) }
        : new { base64 = Convert.ToBase64String(value.Span) };

    private static object Tally(Core.Calls.OperationTally tally) => new
    {
        primaries = tally.Primaries,
        fallbacks = tally.Fallbacks,
        durable = tally.Durable,
        hints = tally.Hints,
        failed = tally.Failed,
    };

    internal static Key KeyOf(KeyNameArguments name, ParseResult parsed) =>
        Key.TryCreate(name.Bytes(parsed), out var key, out var wrong)
            ? key
            : throw new CliException(ExitCode.Usage, $"{wrong} Nothing was done.");

    private static Option<string?> ContextOption() =>
        new("--context") { Description = "the context that kv get --json printed. Only what was read is replaced" };

    private static Option<long?> VersionOption() =>
        new("--version")
        {
            Description = "the version that kv get --json printed of a key in a strong bucket. The key must still have it",
        };

    private static Option<string?> UnchangedOption() =>
        new("--if-unchanged")
        {
            Description = "the context that kv get --json printed. Refused if the key was written since",
            HelpName = "context",
        };

    /// <summary>Rejects a conditional write that also has quorum options or any of <c>others</c>.</summary>
    private static void CheckAlone(ParseResult parsed, RequestOptions request, Option condition, params Option[] others)
    {
        if (IsGiven(condition) && (request.HasNumbers(parsed) ? Numbers : Array.Find(others, IsGiven)?.Name) is { } other)
            throw new CliException(
                ExitCode.Usage, $"{condition.Name} and {other} cannot be used together; nothing was done. Leave one out.");

        bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
    }

    /// <summary>
    /// Returns the option's context, or null if it is absent. An empty context denotes a key that was never written.
    /// </summary>
    private static CausalToken? TokenOf(ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text) return null;
        return Base64Url.IsValid(text)
            ? CausalToken.FromBytes(Base64Url.DecodeFromChars(text))
            : throw new CliException(
                ExitCode.Usage, $"{option.Name} must be the context that kv get --json printed, unchanged. Nothing was done.");
    }

    /// <summary>The limit leaves a year for the error of this machine's clock, because it is checked before connecting.</summary>
    private static TimeSpan? TimeToLiveOf(double? seconds) => seconds switch
    {
        null => null,
        > 0 when seconds < (DateTimeOffset.MaxValue.AddYears(-1) - DateTimeOffset.UtcNow).TotalSeconds =>
            TimeSpan.FromMilliseconds(Math.Round(seconds.Value * 1000)),
        > 0 => throw new CliException(ExitCode.Usage, "--ttl must end before the year 10000. Nothing was written."),
        _ => throw new CliException(ExitCode.Usage, "--ttl must be more than 0 seconds. Nothing was written."),
    };

    private static async Task<ReadOnlyMemory<byte>> ValueOf(string text, CancellationToken cancelled)
    {
        if (text != "-") return Encoding.UTF8.GetBytes(text);
        await using var input = Console.OpenStandardInput();
        return await Whole(input, cancelled);
    }

    /// <summary>
    /// Reads the whole stream, but fails above the maximum value size: the input may be a device or a disk image.
    /// </summary>
    internal static async Task<ReadOnlyMemory<byte>> Whole(Stream input, CancellationToken cancelled)
    {
        using var whole = new MemoryStream();
        var part = new byte[64 * 1024];
        while (true)
        {
            var length = await input.ReadAsync(part, cancelled);
            if (length == 0) break;
            if (whole.Length + length > MaxValueBytes)
                throw new CliException(
                    ExitCode.Usage,
                    $"the standard input has more than {MaxValueBytes} bytes, the maximum size of a value; nothing was written.");
            whole.Write(part, 0, length);
        }
        return whole.ToArray();
    }
}

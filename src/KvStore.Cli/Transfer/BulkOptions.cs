using System.CommandLine;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer;

/// <summary>The options that kv export and kv import share.</summary>
internal sealed class BulkOptions(string usualFormat)
{
    private readonly SelectionOptions _selection = new();
    private readonly Option<string[]> _tables = new("--table")
    {
        Description = "the items of this DynamoDB table instead of keys; can be given several times",
    };
    private readonly Option<string> _format = new Option<string>("--format") { Description = $"default: {usualFormat}" }
        .AcceptOnlyFromAmong("jsonl", "csv", "rdb");
    private readonly Option<bool> _resume = new("--resume") { Description = "resume an interrupted run of the same command" };
    private readonly Option<bool> _restart = new("--restart") { Description = "discard an interrupted run and start again" };
    private readonly Option<int?> _rate = new("--rate") { Description = "the maximum number of keys or items per second" };
    private readonly Option<int> _timeout = new("--timeout")
    {
        Description = "how long to retry a request, in seconds",
        DefaultValueFactory = _ => 60,
    };

    public Symbol[] All => [.. _selection.All, _tables, _format, _resume, _restart, _rate, _timeout];

    public static CliException Wrong(string rule) => new(ExitCode.Usage, $"{rule} Nothing was done.");

    public static void RefuseGiven(ParseResult parsed, IEnumerable<Option> options, string rule)
    {
        if (options.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } given)
            throw Wrong($"{given.Name} {rule}.");
    }

    public static BucketName BucketOf(string text) =>
        BucketName.TryCreate(text, out var name, out var wrong) ? name : throw Wrong(wrong);

    public static string PatternOf(string text) => Encoding.UTF8.GetByteCount(text) is > 0 and <= GlobPattern.MaxBytes
        ? text
        : throw Wrong($"A pattern of --match or --map must have 1 to {GlobPattern.MaxBytes} bytes.");

    /// <summary>Validates a file name. Without this check, a mistyped option would be used as the file name.</summary>
    public static string FileOf(string text) => text is "" or ['-', _, ..]
        ? throw Wrong($"'{text}' is neither an option nor the name of a file. Write ./ before a name that begins with a hyphen.")
        : text;

    public Chosen Read(ParseResult parsed)
    {
        var resumes = parsed.GetValue(_resume);
        var restarts = parsed.GetValue(_restart);
        if (resumes && restarts) throw Wrong("--resume and --restart cannot be used together.");
        if (parsed.GetValue(_rate) < 1 || parsed.GetValue(_timeout) < 1) throw Wrong("--rate and --timeout must be at least 1.");
        return new Chosen(
            _selection.Read(parsed),
            parsed.GetValue(_format) is { } format ? Enum.Parse<RowFormat>(format, ignoreCase: true) : null,
            resumes ? ResumeMode.Resume : restarts ? ResumeMode.Restart : ResumeMode.Refuse,
            parsed.GetValue(_rate),
            TimeSpan.FromSeconds(parsed.GetValue(_timeout)))
        {
            Tables = [.. (parsed.GetValue(_tables) ?? []).Distinct().Order(StringComparer.Ordinal)],
        };
    }

    public sealed record Chosen(KeySelection Filter, RowFormat? Format, ResumeMode Unfinished, int? Rate, TimeSpan Timeout)
    {
        public IReadOnlyList<string> Tables { get; init; } = [];

        public void CheckForTables(bool isImport = false)
        {
            if (Filter.Buckets.Count + Filter.Patterns.Count > 0)
                throw Wrong("--bucket and --match select keys. Select DynamoDB tables with --table.");
            if (Format == RowFormat.Rdb || (Format == RowFormat.Csv && !isImport))
                throw Wrong("DynamoDB tables are exported as jsonl, and imported as jsonl or csv.");
        }
    }
}

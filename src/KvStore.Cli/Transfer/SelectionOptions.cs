using System.CommandLine;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer;

/// <summary>The options that select keys.</summary>
internal sealed class SelectionOptions
{
    private readonly Option<string[]> _buckets = new("--bucket")
    {
        Description = "only the keys of this bucket; can be given several times",
    };
    private readonly Option<string[]> _patterns = new("--match")
    {
        Description = "only keys that match this pattern, as in SCAN; can be given several times",
    };

    public Symbol[] All => [_buckets, _patterns];

    public KeySelection Read(ParseResult parsed) => new(
        [.. (parsed.GetValue(_buckets) ?? []).Select(BulkOptions.BucketOf).Order().Select(name => name.Value)],
        Array.ConvertAll(parsed.GetValue(_patterns) ?? [], BulkOptions.PatternOf));
}

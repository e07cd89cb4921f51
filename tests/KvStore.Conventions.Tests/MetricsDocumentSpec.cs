using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>Checks that docs/reference/metrics.md lists exactly the metrics that the sources create.</summary>
public sealed partial class MetricsDocumentSpec
{
    [Fact]
    public void The_manual_lists_every_metric()
    {
        var made = Repository.FilesUnder("src", ".cs").SelectMany(file => Instrument().Matches(Repository.Text(file)))
            .Select(name => name.Groups[1].Value.Replace('.', '_')).Distinct().ToList();
        Assert.True(made.Count > 30, $"{made.Count} metrics are too few to be all");
        var told = Repository.Lines("docs/reference/metrics.md").Select(line => Row().Match(line)).Where(row => row.Success)
            .Select(row => Unit().Replace(row.Groups[1].Value, "")).ToList();
        Assert.Equal(made.Order(StringComparer.Ordinal), told.Order(StringComparer.Ordinal));
    }

    /// <summary>Excludes bucket names, and the UTF-8 literals of reserved keys.</summary>
    [GeneratedRegex(@"(?<!BucketName\.Create\()""(kv\.[a-z]+[a-z_.]*)""(?!u8)")]
    private static partial Regex Instrument();

    [GeneratedRegex(@"^\| `(kv_[a-z_]+)` \|")]
    private static partial Regex Row();

    /// <summary>Matches the suffixes that Prometheus appends to a name.</summary>
    [GeneratedRegex("(_seconds|_bytes)?(_total)?$")]
    private static partial Regex Unit();
}

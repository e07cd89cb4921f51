using System.Text;
using System.Text.Unicode;
using KvStore.Cli.Commands;
using KvStore.Cli.Output;
using KvStore.Redis.Commands.Dumps;
using KvStore.Transfer.Comparing;

namespace KvStore.Cli.Transfer;

/// <summary>Prints the findings of kv diff, and derives its exit code. One thread uses it at a time.</summary>
internal sealed class DiffOutput(bool wantsJson, bool skipsRefused)
{
    /// <summary>The first repair of a cluster copies every key, so only so many of the repaired ones are named.</summary>
    private const int MaxRepairsNamed = 20;

    private readonly Dictionary<Verdict, long> _counts = Enum.GetValues<Verdict>().ToDictionary(verdict => verdict, _ => 0L);

    public void Add(Finding finding)
    {
        _counts[finding.Verdict]++;
        var verdict = finding.Verdict.ToString().ToLowerInvariant();
        var key = KeyNames.Quote(finding.Key.Name.Span);
        if (wantsJson)
        {
            var name = finding.Key.Name;
            Json.Write(new
            {
                schema = 1, verdict, database = finding.Key.Database, bucket = finding.Bucket.Value,
                key = Utf8.IsValid(name.Span) ? Encoding.UTF8.GetString(name.Span) : null, key_base64 = name,
                reason = finding.Text,
            });
        }
        else if (finding.Verdict != Verdict.Repaired || _counts[Verdict.Repaired] <= MaxRepairsNamed)
        {
            Console.WriteLine($"{verdict}: {key} in {finding.Bucket}: {finding.Text}");
        }
    }

    /// <summary>Prints the totals, and returns the exit code.</summary>
    public int Finish(Comparison comparison, TimeSpan took)
    {
        var differing = _counts[Verdict.Differs];
        var repaired = _counts[Verdict.Repaired];
        var changing = _counts[Verdict.Changing];
        var refused = _counts[Verdict.Refused];
        var seconds = Math.Round(took.TotalSeconds, 1);
        var isDifferent = differing > 0 || (refused > 0 && !skipsRefused);
        var isUncertain = changing > 0 || comparison.HasDoubts;
        if (wantsJson)
        {
            var outcome = Json.OutcomeOf(isComplete: !isDifferent && !isUncertain);
            Json.Write(new { schema = 1, outcome, keys = comparison.Keys, differing, repaired, changing, refused, seconds });
        }
        else
        {
            var found = _counts.Where(count => count.Value > 0).Select(count => $"{count.Value:N0} {WordsFor(count.Key)}");
            var summary = string.Join(", ", found.DefaultIfEmpty("no differences"));
            Console.WriteLine($"compared: {ProgressLine.Count(comparison.Keys, "key")} in {seconds:0.0} s; {summary}");
        }
        if (comparison.HasDoubts)
            HttpVerb.Remark("Some writes had to be repeated, and may still take effect. Compare again when all nodes are up.");
        if (isDifferent) return repaired > 0 ? ExitCode.Unknown : ExitCode.Failed;
        return isUncertain ? ExitCode.Unknown : ExitCode.Done;
    }

    private static string WordsFor(Verdict verdict) => verdict switch
    {
        Verdict.Differs => "different",
        Verdict.Repaired => "repaired",
        Verdict.Changing => "still changing",
        _ => "refused",
    };
}

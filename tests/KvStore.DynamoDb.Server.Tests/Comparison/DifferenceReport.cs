using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>Collects replies that differ, and reports the shortest examples of each kind, so one run shows all kinds.</summary>
internal sealed partial class DifferenceReport
{
    private const int Examples = 3;

    private readonly List<(string Kind, string Example)> _differences = [];

    public void Add(Mismatch one) => _differences.Add((
        $"{KindOf(one.Operation, one.Expected)} / {KindOf(one.Operation, one.Actual)}",
        $"{one.Operation} {one.Request.ToJsonString()}\n  dynalite: {one.Expected}\n  KvStore:  {one.Actual}"));

    public void AssertEmpty()
    {
        var kinds = _differences.GroupBy(difference => difference.Kind, difference => difference.Example).Select(kind =>
            $"{kind.Count()} times {kind.Key}\n{string.Join('\n', kind.OrderBy(example => example.Length).Take(Examples))}");
        Assert.True(_differences.Count == 0, $"{_differences.Count} replies differ:\n{string.Join('\n', kinds)}");
    }

    private static string KindOf(string operation, string reply) =>
        ComparableReplies.IsError(reply) ? MessageStart().Match(reply).Value : $"{operation} succeeded";

    [GeneratedRegex(@"(?<=[Mm]essage:')(?:[^:;']*:)?[^:;']*")]
    private static partial Regex MessageStart();
}

/// <summary>A request with dynalite's reply, which is the expected one, and KvStore's.</summary>
internal sealed record Mismatch(string Operation, JsonObject Request, string Expected, string Actual)
{
    public bool KvStoreSays(string text) => Actual.Contains(text, StringComparison.Ordinal);
}

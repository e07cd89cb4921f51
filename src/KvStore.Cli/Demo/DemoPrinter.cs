using KvStore.Cli.Output;

namespace KvStore.Cli.Demo;

/// <summary>Prints the demo's steps and replicas. Owned by <see cref="DemoSteps"/>; not thread-safe.</summary>
internal sealed class DemoPrinter(IReadOnlyList<DemoNode> nodes)
{
    private const string Indent = "   ";

    /// <summary>Aligns the clocks of replicas that have one value.</summary>
    private const int ValueWidth = 16;

    /// <summary>The incarnations of each node, in the order in which they were first printed.</summary>
    private readonly Dictionary<DemoNode, List<string>> _incarnations = nodes.ToDictionary(node => node, _ => new List<string>());
    private int _steps;

    /// <exception cref="OutputClosedException">Nobody reads the output any more.</exception>
    public static void Line(string text)
    {
        OutputReader.Require();
        Console.WriteLine(text);
    }

    public static void Detail(string text) => Line(Indent + text);

    public static void Down(DemoNode node) => Detail($"  {node} is down");

    public void Step(string title)
    {
        _steps++;
        Line("");
        Line($"{_steps}. {title}");
    }

    public void Holds(DemoNode node, DemoCopy replica)
    {
        var values = replica.Versions is [var only]
            ? only.Value
            : string.Join(" and ", replica.Versions.Select(version => $"{version.Value} ({TextOf(version.Dot)})"));
        var clock = string.Join(", ", replica.Clock.Select(TextOf).Order(StringComparer.Ordinal));
        Detail($"  {node} has {values,-ValueWidth}  clock {{{clock}}}");
    }

    /// <summary>Names a node's first incarnation n1, and any later ones n1.2, n1.3 and so on.</summary>
    private string TextOf(DemoCopy.Dot dot)
    {
        var node = nodes.First(candidate => candidate.Id.StartsWith(dot.NodeIdPrefix, StringComparison.Ordinal));
        var known = _incarnations[node];
        if (!known.Contains(dot.Incarnation)) known.Add(dot.Incarnation);
        var position = known.IndexOf(dot.Incarnation) + 1;
        return position == 1 ? $"n{node.Number}:{dot.Counter}" : $"n{node.Number}.{position}:{dot.Counter}";
    }
}

namespace KvStore.Benchmarks.Requests;

/// <summary>Prints the Markdown of the parts.</summary>
internal static class Report
{
    public static void Heading(string text) => Console.WriteLine($"\n{text}:\n");

    public static void Row(params string[] cells) =>
        Console.WriteLine($"|{string.Concat(cells.Select(cell => cell.Length == 0 ? " |" : $" {cell} |"))}");

    /// <summary>Starts a table whose rows come from <see cref="Compare"/>.</summary>
    public static void ComparisonHead(string heading, string own, string beside)
    {
        Heading(heading);
        Row("load", "figure", own, beside, "ratio");
        Console.WriteLine("|---|---|---:|---:|---:|");
    }

    /// <param name="pair">The rounds of this build, and those beside them.</param>
    public static void Compare(string load, Figure figure, Rounds[] pair)
    {
        var ratio = pair[0].Median(figure.Of) / pair[1].Median(figure.Of);
        Row(load, figure.Name, figure.MedianText(pair[0]), figure.MedianText(pair[1]), $"{ratio:F2}");
    }

    public static void Errors(params Subject[] subjects) =>
        Console.WriteLine($"\n{string.Join(' ', subjects.Select(one => $"Errors of {one.Name}: {one.TakeErrors()}."))}");

    public static void NotRun(string heading, string program, string package, string source = "conda-forge") =>
        Console.WriteLine($"\n{heading}: **not run**, because {program} is not on PATH. {source} has it in `{package}`.");
}

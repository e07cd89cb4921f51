namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>Prints a comparison with a row for each load and system, and what each system guarantees.</summary>
/// <param name="contenders">This build is the first.</param>
/// <param name="figures">The columns after the rate and its ratio.</param>
internal sealed class PeerTable(IReadOnlyList<Contender> contenders, params Figure[] figures)
{
    public void PrintHead(string heading)
    {
        Report.Heading(heading);
        Report.Row(["load", "system", Figure.Rate.Name, $"ratio of {Testbed.ThisBuild}", .. figures.Select(one => one.Name)]);
        Console.WriteLine($"|---|---|---:|---:|{string.Concat(figures.Select(_ => "---:|"))}");
    }

    /// <param name="all">The rounds of each contender.</param>
    public void PrintRows(string load, Rounds[] all)
    {
        var ownRate = all[0].Median(Figure.Rate.Of);
        foreach (var (index, rounds) in all.Index())
        {
            var ratio = index == 0 ? "" : $"{ownRate / rounds.Median(Figure.Rate.Of):F2}";
            var cells = figures.Select(figure => double.IsFinite(rounds.Median(figure.Of)) ? figure.MedianText(rounds) : "");
            Report.Row([index == 0 ? load : "", contenders[index].Subject.Name, Figure.Rate.MedianText(rounds), ratio, .. cells]);
        }
    }

    public void PrintFoot()
    {
        Console.WriteLine();
        Report.Row("system", "when a write is acknowledged", "a read", "errors");
        Console.WriteLine("|---|---|---|---|");
        foreach (var one in contenders) Report.Row(one.Subject.Name, one.Writes, one.Reads, one.Subject.TakeErrors());
    }
}

namespace KvStore.Benchmarks.Requests;

/// <summary>The samples of one system under one load.</summary>
internal sealed class Rounds
{
    private readonly List<Sample> _samples = [];

    public IReadOnlyList<Sample> Samples => _samples;

    /// <summary>Takes each measurement once in each round, so that changes in the machine's speed affect all alike.</summary>
    public static Rounds[] Alternate(int count, params Func<Sample>[] measurements)
    {
        var all = Array.ConvertAll(measurements, _ => new Rounds());
        for (var round = 0; round < count; round++) AddRound(all, i => measurements[i]());
        return all;
    }

    /// <summary>
    /// Adds one sample to each. Every other round runs in reverse, because a measurement can pay for the compactions that its
    /// predecessor caused.
    /// </summary>
    public static void AddRound(Rounds[] all, Func<int, Sample> measure)
    {
        var order = Enumerable.Range(0, all.Length);
        var isReversed = all[0]._samples.Count % 2 == 1;
        foreach (var i in isReversed ? order.Reverse() : order) all[i]._samples.Add(measure(i));
    }

    public double Median(Func<Sample, double> figure)
    {
        var sorted = _samples.Select(figure).Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }
}

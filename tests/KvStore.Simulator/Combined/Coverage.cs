using KvStore.Simulator.Combined.Faults;
using KvStore.Simulator.Combined.Features;

namespace KvStore.Simulator.Combined;

/// <summary>Counts the seeds in which each feature has met each fault, so that a pair that no seed reaches is visible.</summary>
internal sealed class Coverage
{
    private static readonly FaultKind[] Faults = Enum.GetValues<FaultKind>();

    private readonly Dictionary<Meeting, int> _seeds = [];

    public int PhysicalRestores { get; set; }

    public long KeyImages { get; set; }

    public long RowImages { get; set; }

    private static IEnumerable<string> Features =>
        [.. Feature.All.Concat(Feature.Feeds).Select(feature => feature.Name), Mix.Sites, Mix.AutomaticMembership];

    /// <summary>Adds the meetings of one seed.</summary>
    public void Add(IEnumerable<Meeting> meetings)
    {
        foreach (var meeting in meetings.Distinct()) _seeds[meeting] = _seeds.GetValueOrDefault(meeting) + 1;
    }

    /// <summary>Returns a table with a row for each feature, and a column for each fault.</summary>
    public override string ToString()
    {
        var pairs = Features.Count() * Faults.Length;
        string[] lines =
        [
            "seeds in which a feature had requests in flight during a fault:",
            Row("", fault => $"{fault}"),
            .. Features.Select(feature => Row(feature, fault => $"{_seeds.GetValueOrDefault(new Meeting(feature, fault))}")),
            $"{pairs - _seeds.Count} of {pairs} pairs were not reached",
            $"{PhysicalRestores} clusters were restored physically",
            $"{KeyImages} images of replicas and {RowImages} images of logs were transferred",
        ];
        return string.Join('\n', lines);
    }

    private static string Row(string title, Func<FaultKind, string> cell) =>
        title.PadRight(Features.Max(feature => feature.Length))
        + string.Concat(Faults.Select(fault => cell(fault).PadLeft($"{fault}".Length + 2)));
}

using System.Text.Json;
using KvStore.Transport.Processes;

namespace KvStore.Transport.Delays;

/// <summary>The emulated network between the sites of a cluster on one machine, as its file describes it. Immutable.</summary>
/// <param name="Sites">The names of the sites, in an order that does not follow the cluster's preference.</param>
/// <param name="Ports">The site of each node, by its remoting port.</param>
/// <param name="RoundTripsMs">The round trip of each pair of sites, in the order of <see cref="Pairs"/>.</param>
/// <param name="JitterMs">The limit of a random delay that is added in each direction.</param>
/// <param name="CutOff">The sites that reach no other site.</param>
internal sealed record NetworkConditions(
    IReadOnlyList<string> Sites, IReadOnlyDictionary<int, string> Ports, IReadOnlyList<int> RoundTripsMs, int JitterMs,
    IReadOnlyList<string> CutOff)
{
    public const string FileName = "network.json";

    /// <summary>The limit of a round trip, and of the jitter.</summary>
    public const int MaxDelayMs = 1000;

    private static readonly JsonSerializerOptions Format = new()
    {
        WriteIndented = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>Returns sites without nodes or delay.</summary>
    public static NetworkConditions Of(IReadOnlyList<string> sites) =>
        new(sites, new Dictionary<int, string>(), new int[sites.Count * (sites.Count - 1) / 2], JitterMs: 0, CutOff: []);

    /// <summary>Returns null if the file is missing or invalid.</summary>
    public static NetworkConditions? Read(string file)
    {
        try
        {
            return File.Exists(file)
                && JsonSerializer.Deserialize<NetworkConditions>(SharedFile.ReadAllText(file), Format) is { } read
                && read.RoundTripsMs.Count == read.Pairs().Count()
                && read.RoundTripsMs.Append(read.JitterMs).All(delay => delay is >= 0 and <= MaxDelayMs) ? read : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Replaces the file atomically.</summary>
    public void Write(string file)
    {
        var next = $"{file}.{Environment.ProcessId}";
        File.WriteAllText(next, JsonSerializer.Serialize(this, Format));
        SharedFile.Replace(next, file);
    }

    /// <summary>Replaces the file, and gives the running nodes the time to read it.</summary>
    public Task Apply(string file)
    {
        Write(file);
        return Task.Delay(SiteNetwork.AppliesWithin);
    }

    /// <summary>Returns the pairs of sites: a-b, a-c, b-c.</summary>
    public IEnumerable<(string First, string Second)> Pairs() =>
        Sites.SelectMany((first, index) => Sites.Skip(index + 1).Select(second => (first, second)));

    public int RoundTripMs(string from, string to) =>
        Pairs().Zip(RoundTripsMs).FirstOrDefault(pair => pair.First == (from, to) || pair.First == (to, from)).Second;

    public bool IsCut(string? from, string? to) => from != to && CutOff.Any(site => site == from || site == to);
}

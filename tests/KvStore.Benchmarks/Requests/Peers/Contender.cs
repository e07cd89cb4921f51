namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>A system in a comparison, what it guarantees there, and how to measure it.</summary>
/// <param name="Writes">What holds once a write is acknowledged.</param>
/// <param name="Reads">What a read sees.</param>
internal sealed record Contender(Subject Subject, string Writes, string Reads)
{
    public Func<Workload, Sample> Measure { get; init; } = Subject.Measure;

    /// <summary>Three nodes at their default settings.</summary>
    public static Contender OfNodes(Subject nodes) =>
        new(nodes, "two of three copies are synced", "asks two of three copies, and sees every acknowledged write");
}

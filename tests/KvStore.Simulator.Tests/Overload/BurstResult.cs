namespace KvStore.Simulator.Tests.Overload;

/// <summary>What clients and operators saw of a <see cref="Burst"/>. Each peak is that of the worst node.</summary>
internal sealed class BurstResult
{
    /// <summary>The outcome of a request that has succeeded. The others are error codes, or a .NET client's statuses.</summary>
    public const string Done = "Done";

    public List<string> Outcomes { get; } = [];

    /// <summary>The distinct outcomes other than <see cref="Done"/>.</summary>
    public IEnumerable<string> Failures => Outcomes.Where(outcome => outcome != Done).Distinct();

    /// <summary>The longest write of the bystander: another client, which sets small keys one at a time.</summary>
    public TimeSpan BystanderDelay { get; set; }

    public int BystanderFailures { get; set; }

    public long PeakMiB { get; set; }

    public long PeakLogBacklogMiB { get; set; }

    public int PeakLoad { get; set; }

    public int CountOf(string outcome) => Outcomes.Count(other => other == outcome);
}

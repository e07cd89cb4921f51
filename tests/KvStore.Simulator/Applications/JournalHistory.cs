namespace KvStore.Simulator.Applications;

/// <summary>What the actors of one persistence id have written and seen. Every event is a different word.</summary>
internal sealed class JournalHistory
{
    /// <summary>Every atomic write that was attempted.</summary>
    public List<string[]> Writes { get; } = [];

    /// <summary>An actor's state after each recovery or write, and <see cref="Confirmed"/> from before it began.</summary>
    public List<(string[] Events, int AtLeast)> States { get; } = [];

    /// <summary>The highest number of events that an actor has seen.</summary>
    public int Confirmed => States.Select(state => state.Events.Length).DefaultIfEmpty().Max();

    /// <summary>Compares the history with the events that the journal has in the end.</summary>
    public IEnumerable<string> Check(string[] stored)
    {
        foreach (var (word, _) in stored.CountBy(word => word).Where(count => count.Value > 1))
            yield return $"doubled event: {word}";
        foreach (var word in stored.Except(Writes.SelectMany(write => write))) yield return $"invented event: {word}";
        foreach (var write in Writes.Where(write => write.Intersect(stored).Any() && stored.AsSpan().IndexOf(write) < 0))
            yield return $"torn write: {string.Join(' ', write)}";
        foreach (var (events, atLeast) in States)
        {
            if (events.Length < atLeast) yield return $"stale state: {events.Length} events after {atLeast} were confirmed";
            if (stored.AsSpan().CommonPrefixLength(events) is var same && same < events.Length)
                yield return $"lost or reordered event: {events[same]} was number {same + 1}";
        }
    }
}

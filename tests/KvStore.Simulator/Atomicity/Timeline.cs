using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Atomicity;

/// <summary>The requests, replies, faults and stored records of a run, with which a failure explains itself.</summary>
internal sealed class Timeline(World world)
{
    private readonly List<(TimeSpan Time, string Text, BucketClient? Client)> _events = [];

    /// <summary>Notes an event of one workload's client or, without a client, one that concerns all.</summary>
    public void Note(string text, BucketClient? client = null) => _events.Add((world.Now, text, client));

    /// <summary>Returns the events that concern a client, or all events.</summary>
    public string Describe(BucketClient? client = null) => string.Join('\n', _events
        .Where(entry => client is null || (entry.Client ?? client) == client)
        .Select(entry => $"    {entry.Time.TotalSeconds,8:0.0000} {entry.Text}"));
}

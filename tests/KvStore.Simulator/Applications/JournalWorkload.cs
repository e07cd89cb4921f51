using Akka;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Applications;

/// <summary>
/// Runs two persistent actors and a live tag query on each machine. One persistence id is the machine's own. All machines use the
/// other, as after a split brain, and so keep fencing each other. A query resumes from its offset after a failure or a crash.
/// </summary>
internal sealed class JournalWorkload(World world) : IApplicationWorkload
{
    private const string SharedId = "shared";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, JournalHistory> _histories = [];
    private readonly Dictionary<string, TimeSpan> _persistedAt = [];
    private readonly Dictionary<string, List<EventEnvelope>> _delivered = [];
    private readonly List<string> _violations = [];
    private int _words;

    public int Operations { get; private set; }

    public Task Run(Application application, CancellationToken stopped)
    {
        _ = Follow(application);
        return Task.WhenAll(
            Write(application, application.Machine.Name, Second, stopped), Write(application, SharedId, 3 * Second, stopped));
    }

    public bool HasProgressed(Application application, TimeSpan since) =>
        _persistedAt.GetValueOrDefault(application.Machine.Name) > since;

    public async Task<IEnumerable<string>> Check(Application reader)
    {
        var tagged = await All(reader.Queries.CurrentEventsByTag(EntityActor.Tag, Offset.NoOffset()));
        if (!CountsUp(tagged.Select(OffsetOf))) _violations.Add("the offsets of the tag are not consecutive");
        foreach (var (id, history) in _histories)
        {
            var stored = await All(reader.Queries.CurrentEventsByPersistenceId(id, 0, long.MaxValue));
            _violations.AddRange(history.Check(WordsOf(stored)).Distinct().Select(violation => $"{violation}, of {id}"));
            if (!CountsUp(stored.Select(one => one.SequenceNr))) _violations.Add($"the numbers of {id} are not consecutive");
            if (!WordsOf(tagged.Where(one => one.PersistenceId == id)).SequenceEqual(WordsOf(stored)))
                _violations.Add($"the tag does not list the events of {id} once and in order");
        }
        foreach (var (machine, events) in _delivered.Where(query => !WordsOf(query.Value).SequenceEqual(WordsOf(tagged))))
            _violations.Add($"the {events.Count} events of the live query at {machine} differ from the tag's {tagged.Count}");
        return _violations;

        async Task<IReadOnlyList<EventEnvelope>> All(Source<EventEnvelope, NotUsed> query) =>
            await query.RunWith(Sink.Seq<EventEnvelope>(), await reader.Materializer());
    }

    private static bool CountsUp(IEnumerable<long> numbers) => numbers.Index().All(number => number.Item == number.Index + 1);

    private static long OffsetOf(EventEnvelope found) => ((Sequence)found.Offset).Value;

    private static string[] WordsOf(IEnumerable<EventEnvelope> events) => [.. events.Select(one => (string)one.Event)];

    private async Task Write(Application application, string id, TimeSpan maxPause, CancellationToken stopped)
    {
        _histories.TryAdd(id, new JournalHistory());
        var history = _histories[id];
        for (Entity? entity = null; !stopped.IsCancellationRequested; await application.Idle(maxPause))
        {
            var count = entity is null ? 0 : 1 + application.Process.Random.Next(3);
            var confirmed = history.Confirmed;
            string[] words = [.. Enumerable.Range(0, count).Select(_ => $"w{++_words}")];
            history.Writes.Add(words);
            entity ??= new Entity(application, id);
            if (await entity.Append(words) is not { } state)
            {
                entity = null;
                continue;
            }
            history.States.Add((state, confirmed + count));
            if (count > 0)
            {
                _persistedAt[id] = world.Now;
                Operations++;
            }
        }
    }

    private async Task Follow(Application application)
    {
        _delivered.TryAdd(application.Machine.Name, []);
        for (var events = _delivered[application.Machine.Name]; ; await application.Idle(Second))
        {
            try
            {
                await application.Queries.EventsByTag(EntityActor.Tag, events.LastOrDefault()?.Offset)
                    .RunForeach(events.Add, await application.Materializer());
                _violations.Add("a live query has completed");
            }
            catch (Exception problem)
            {
                if (problem is not (KvException or AggregateException { InnerException: KvException }))
                    _violations.Add($"a live query has failed with {problem}");
            }
        }
    }
}

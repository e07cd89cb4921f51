using Akka;
using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Persistence.Query;

namespace Bank;

/// <summary>
/// A cluster singleton that sums all deposits. The sums and their position are one value in a strong bucket, so each event
/// counts exactly once, even if a former singleton is still running.
/// </summary>
public sealed class TotalsProjection(IKvClient client) : ReceiveActor
{
    private const string BucketName = "projections", Key = "totals";

    internal static async Task<Totals> Read(IKvClient client)
    {
        await client.EnsureBucketAsync(BucketName, BucketPolicy.Strong);
        return await client.Bucket<Totals>(BucketName).GetAsync(Key) ?? new Totals();
    }

    /// <summary>The stream ends with this actor, and after a failure resumes at the stored offset.</summary>
    protected override void PreStart()
    {
        var journal = PersistenceQuery.Get(Context.System).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier);
        RestartSource
            .WithBackoff(
                () => Source.FromTask(Read(client))
                    .ConcatMany(totals => DepositsFrom(journal, totals.Offset))
                    .GroupedWithin(1000, TimeSpan.FromMilliseconds(50))
                    .SelectAsync(1, events => client.Bucket<Totals>(BucketName).UpdateAsync(Key, totals => Add(totals, events))),
                RestartSettings.Create(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10), randomFactor: 0.2))
            .RunWith(Sink.Ignore<Totals>().MapMaterializedValue(_ => NotUsed.Instance), Context.Materializer());
    }

    /// <summary>
    /// An event adapter can split a stored event into parts that share its offset, and a batch can end between them. The stream
    /// therefore includes the stored offset, and numbers the parts of each.
    /// </summary>
    private static Source<Entry, NotUsed> DepositsFrom(KvReadJournal journal, long storedOffset) => journal
        .EventsByTag(Deposited.Tag, Offset.Sequence(Math.Max(0, storedOffset - 1)))
        .Scan(new Entry(0, 0, 0), (previous, envelope) =>
        {
            var offset = ((Sequence)envelope.Offset).Value;
            return new Entry(offset, offset == previous.Offset ? previous.Part + 1 : 0, ((Deposited)envelope.Event).Amount);
        })
        .Skip(1);

    private static Totals Add(Totals? stored, IEnumerable<Entry> entries) => entries.Aggregate(
        stored ?? new Totals(),
        (totals, entry) => (entry.Offset, entry.Part).CompareTo((totals.Offset, totals.Part)) > 0
            ? new Totals(entry.Offset, totals.Deposits + 1, totals.Amount + entry.Amount, entry.Part)
            : totals);

    private sealed record Entry(long Offset, int Part, long Amount);
}

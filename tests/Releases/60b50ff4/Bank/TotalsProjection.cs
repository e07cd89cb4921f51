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
/// A cluster singleton that sums all deposits. The sums and their offset are one value in a strong bucket, so each event counts
/// exactly once, even if a former singleton is still running.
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
                    .ConcatMany(totals => journal.EventsByTag(Deposited.Tag, Offset.Sequence(totals.Offset)))
                    .GroupedWithin(1000, TimeSpan.FromMilliseconds(50))
                    .SelectAsync(1, events => client.Bucket<Totals>(BucketName).UpdateAsync(Key, totals => Add(totals, events))),
                RestartSettings.Create(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10), randomFactor: 0.2))
            .RunWith(Sink.Ignore<Totals>().MapMaterializedValue(_ => NotUsed.Instance), Context.Materializer());
    }

    private static Totals Add(Totals? stored, IEnumerable<EventEnvelope> events) => events.Aggregate(
        stored ?? new Totals(),
        (totals, envelope) => ((Sequence)envelope.Offset).Value is var offset && offset > totals.Offset
            ? new Totals(offset, totals.Deposits + 1, totals.Amount + ((Deposited)envelope.Event).Amount)
            : totals);
}

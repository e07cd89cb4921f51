using Akka.Actor;
using Akka.Persistence.Query;
using KvStore.Persistence.Projections;

namespace Bank;

/// <summary>Sums all deposits. Its writes are committed with its offset, so each deposit counts exactly once.</summary>
internal static class TotalsProjection
{
    public const string Name = "totals";

    private const string Key = "totals";

    public static async Task Handle(EventEnvelope envelope, IProjectionTransaction keys)
    {
        var totals = await keys.GetAsync<Totals>(Key) ?? new Totals();
        var amount = totals.Amount + ((Deposited)envelope.Event).Amount;
        keys.Put(Key, new Totals(((Sequence)envelope.Offset).Value, totals.Deposits + 1, amount));
    }

    public static KvProjection Of(ActorSystem system) => KvProjection.Get(system, Name);

    public static async Task<Totals> Read(ActorSystem system) => await Of(system).GetAsync<Totals>(Key) ?? new Totals();
}

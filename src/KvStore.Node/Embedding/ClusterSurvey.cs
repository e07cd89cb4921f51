using Akka.Actor;
using Akka.Cluster;
using KvStore.Core.Membership;
using KvStore.Wire;

namespace KvStore.Node.Embedding;

/// <summary>Queries the members of the application's Akka.NET cluster over Akka.Remote, oldest first. Thread-safe.</summary>
internal sealed class ClusterSurvey(ExtendedActorSystem system) : ISurvey
{
    private const string Name = "kv-formation";

    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(2);

    public TimeSpan Interval => TimeSpan.FromMilliseconds(250);

    /// <summary>The member list is complete, so there is nobody to wait for.</summary>
    public int SettleRounds => 0;

    public IActorRef Start(Props actor) => system.SystemActorOf(actor, Name);

    public Task<Sighting[]> Query(FormationProtocol.Query query, Func<Address, bool> skips) => Task.WhenAll(
        Cluster.Get(system).State.Members
            .Where(member => member.Status is MemberStatus.Up or MemberStatus.WeaklyUp or MemberStatus.Leaving)
            .Where(member => !skips(member.Address)).Order(Member.AgeOrdering).Select(member => Ask(member.Address, query)));

    public void RequestAdmission(Address member, FormationProtocol.Admit request) => At(member).Tell(request);

    private ActorSelection At(Address address) => system.ActorSelection(new RootActorPath(address) / "system" / Name);

    private async Task<Sighting> Ask(Address address, FormationProtocol.Query query)
    {
        try
        {
            if (address == system.Provider.DefaultAddress
                || (await At(address).Ask<ActorIdentity>(new Identify(Name), ReplyTimeout)).Subject is not { } found)
                return new Sighting(address, FormationState.NoNode);
            var answer = await found.Ask<FormationProtocol.Answer>(query, ReplyTimeout);
            return new Sighting(address, answer.State, answer);
        }
        catch (AskTimeoutException)
        {
            return new Sighting(address, FormationState.Silent);
        }
    }
}

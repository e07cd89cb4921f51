using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Objects;

/// <summary>Three owners of one key and a stand-in, who hear of each other only when a test says so.</summary>
internal sealed class Owners
{
    public const int Usual = 16 << 10;

    /// <summary>With this limit every object lies in pages.</summary>
    public const int Paged = 1;

    public Owners(int smallBytes = Usual)
    {
        var options = new ReplicaOptions { SmallObjectBytes = smallBytes, MaxStandInBytes = 100_000 };
        All = [.. new[] { Nodes.A, Nodes.B, Nodes.C }.Select(node => new Owner(this, node, ReplicaMeta.New, options))];
        StandIn = new Owner(this, Nodes.D, ReplicaMeta.StandIn, options);
    }

    public long Wall { get; set; } = 1_000_000;

    public Owner[] All { get; }

    public Owner StandIn { get; }

    public void Deconstruct(out Owners all, out Owner a, out Owner b) => (all, a, b) = (this, All[0], All[1]);

    public Owner Named(NodeId node) => All.Append(StandIn).Single(owner => owner.Holder == node);

    /// <summary>Each hears all that the others have, and that this is all. Returns what they show then.</summary>
    public string? Heal()
    {
        foreach (var (to, from) in All.SelectMany(to => All.Where(from => from != to).Select(from => (to, from)))) to.Merge(from.State);
        foreach (var owner in All)
        {
            foreach (var other in All) owner.Replica.OnExchangeCompleted(other.Holder, other.Replica.Vouched, [], []);
            owner.AssertTidy();
            Assert.Equal((All[0].State.Hash, All[0].Shown), (owner.State.Hash, owner.Shown));
        }
        return All[0].Shown;
    }
}

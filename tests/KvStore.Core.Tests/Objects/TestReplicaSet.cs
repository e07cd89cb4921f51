using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Objects;

/// <summary>Three primaries of one key and a fallback, which exchange states only when a test requests it.</summary>
internal sealed class TestReplicaSet
{
    public const int Usual = 16 << 10;

    /// <summary>With this limit, every object is paged.</summary>
    public const int Paged = 1;

    public TestReplicaSet(int smallBytes = Usual)
    {
        var options = new ReplicaOptions
        {
            SmallObjectBytes = smallBytes,
            FetchStepBytes = (int)Math.Min(8L * smallBytes, int.MaxValue),
            MaxFallbackBytes = 100_000,
        };
        All = [.. new[] { Nodes.A, Nodes.B, Nodes.C }.Select(node => new TestReplica(this, node, ReplicaMeta.New, options))];
        Fallback = new TestReplica(this, Nodes.D, ReplicaMeta.StandIn, options);
    }

    public long Wall { get; set; } = 1_000_000;

    /// <summary>False for cluster version 6.</summary>
    public bool HasRanges { get; set; } = true;

    public TestReplica[] All { get; }

    public TestReplica Fallback { get; }

    public void Deconstruct(out TestReplicaSet all, out TestReplica a, out TestReplica b)
    {
        all = this;
        a = All[0];
        b = All[1];
    }

    public TestReplica Named(NodeId node) => All.Append(Fallback).Single(primary => primary.Holder == node);

    /// <summary>
    /// Merges all states into every replica, tells each that it has seen everything, and returns the resulting content.
    /// </summary>
    public string? Heal()
    {
        foreach (var (to, from) in All.SelectMany(to => All.Where(from => from != to).Select(from => (to, from))))
            to.Merge(from.State);
        foreach (var primary in All)
        {
            foreach (var other in All) primary.Replica.OnExchangeCompleted(other.Holder, other.Replica.SeenClaim, [], []);
            primary.AssertTidy();
            Assert.Equal((All[0].State.Hash, All[0].Shown), (primary.State.Hash, primary.Shown));
        }
        return All[0].Shown;
    }
}

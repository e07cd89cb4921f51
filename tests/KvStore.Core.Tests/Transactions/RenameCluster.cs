using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Objects;
using KvStore.Core.Transactions;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Transactions;

/// <summary>Three real replicas that run <see cref="HashScript"/>s, and fetch from each other.</summary>
internal sealed class RenameCluster
{
    private static readonly ReplicaOptions Options = new() { SmallObjectBytes = 200, FetchStepBytes = 1000 };

    /// <param name="hasRenames">Whether a rename keeps its pages. Otherwise it writes every member again.</param>
    public RenameCluster(bool hasRenames = true)
    {
        Replicas = [.. new[] { A, B, C }.Select(node => new PartReplica(node, Options) { HasRenames = hasRenames })];
        foreach (var replica in Replicas) replica.Reach = node => Array.Find(Replicas, one => one.Holder == node && one != Down);
    }

    public PartReplica[] Replicas { get; }

    /// <summary>The replica that serves no fetch.</summary>
    public PartReplica? Down { get; set; }

    /// <summary>Returns the fields of a key with their values and expiries.</summary>
    public static string[] FieldsOf(PartReplica replica, string key) =>
    [
        .. replica.CellsOf(HashScript.KeyOf(key)).All(ObjectType.Hash)
            .Select(field => $"{TestReplica.Text(field.Name)}={TestReplica.Text(field.Value)} {field.ExpiresAt}"),
    ];

    /// <summary>Runs a script as an ordinary command, and sends its change to some replicas.</summary>
    public ImmutableArray<KeyState> Run(PartReplica leader, string script, params PartReplica[] followers)
    {
        Tick();
        var states = leader.Run(new HashScript(script)).States;
        foreach (var follower in followers) Assert.Equal(Refusal.None, follower.Receive(states));
        return states;
    }

    public CommandBatch Prepare(PartReplica leader, string script)
    {
        Tick();
        var step = TestPart.StepOf(StepKind.Prepare, id: 1, round: 1);
        return leader.Run(new PartStep(step, HashScript.All, new HashScript(script)));
    }

    /// <summary>Has a replica commit its part without a leader.</summary>
    public static Refusal Commit(PartReplica replica)
    {
        var part = Assert.Single(replica.Parts);
        return replica.Receive(PartRecords.EndOf(part, TransactionDecision.Commit([part.Stamp])));
    }

    /// <summary>Sends the states of all keys from each replica to the others, one key at a time.</summary>
    public void Repair()
    {
        foreach (var source in Replicas.Concat(Replicas))
        {
            foreach (var key in HashScript.All.Where(key => !source.StateOf(key).IsEmpty))
            {
                foreach (var target in Replicas.Except([source])) target.Receive([new(key, source.StateOf(key))]);
            }
        }
    }

    /// <summary>Asserts that all replicas agree, and that each stores exactly the pages and claims of its records.</summary>
    public void AssertConverged()
    {
        foreach (var replica in Replicas)
        {
            replica.PagesRead.Clear();
            foreach (var key in HashScript.All)
            {
                var cells = replica.CellsOf(key);
                var whole = CellMap.Of(type => [.. cells.All(type)]);
                Assert.Equal((cells.Sum, cells.Bytes), (whole.Sum, whole.Bytes));
                Assert.Equal(whole.ByExpiry.Names().Select(TestReplica.Text), cells.ByExpiry.Names().Select(TestReplica.Text));
                Assert.Equal(Replicas[0].StateOf(key).Hash, replica.StateOf(key).Hash);
                if (cells.Layout is { Name: { } name })
                    Assert.Equal(key.Key.Span.ToArray(), replica.Read(key with { Key = name }, PageClaims.Page));
            }
            Assert.Equal(replica.PagesRead.Order(), replica.Pages.Order());
        }
    }

    private void Tick()
    {
        foreach (var replica in Replicas) replica.Now = replica.Now with { WallMilliseconds = replica.Now.WallMilliseconds + 10 };
    }
}

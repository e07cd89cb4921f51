using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Core.Restoring;
using static KvStore.Core.Tests.Transactions.RenameCluster;

namespace KvStore.Core.Tests.Transactions;

/// <summary>A large object keeps its pages when it is renamed, and merges as if every member had been written again.</summary>
public sealed class RenameSpec
{
    private const int Fields = 2000;

    private readonly RenameCluster _cluster = new();

    public RenameSpec() => _cluster.Run(Leader, $"SET a old 0 {Fields}", Follower, Third);

    private PartReplica Leader => _cluster.Replicas[0];

    private PartReplica Follower => _cluster.Replicas[1];

    private PartReplica Third => _cluster.Replicas[2];

    [Fact]
    public void No_replica_reads_or_fetches_a_page_for_a_rename()
    {
        var fields = FieldsOf(Leader, "a");
        foreach (var replica in _cluster.Replicas) replica.PagesRead.Clear();

        _cluster.Run(Leader, "RENAME a b", Follower, Third);
        _cluster.Run(Leader, "RENAME b c", Follower, Third);

        Assert.All(_cluster.Replicas, replica => Assert.Equal((0, 0), (replica.PagesRead.Count, replica.Fetches)));
        Assert.All(_cluster.Replicas, replica => Assert.Equal(fields, FieldsOf(replica, "c")));
        _cluster.AssertConverged();
    }

    [Theory]
    [InlineData("RENAME a b", "SET a new 0 500")]
    [InlineData("RENAME a b; SET a new 0 500", "SET c other 0 1")]
    public void The_next_object_at_the_former_key_leaves_the_renamed_pages_alone(string first, string second)
    {
        var fields = FieldsOf(Leader, "a");
        _cluster.Run(Leader, first, Follower, Third);
        _cluster.Run(Leader, second, Follower, Third);
        _cluster.AssertConverged();

        _cluster.Run(Leader, "DEL a 0 500", Follower, Third);

        Assert.Equal(fields, FieldsOf(Follower, "b"));
        _cluster.AssertConverged();
    }

    [Fact]
    public void Fields_that_the_other_side_has_added_stay_at_the_key_that_it_wrote()
    {
        _cluster.Run(Leader, "SET b replaced 5000 100", Follower, Third);
        _cluster.Run(Third, "SET b added 7000 1");

        _cluster.Run(Leader, "RENAME a b", Follower, Third);
        Assert.Equal(0, Third.Fetches);
        _cluster.Repair();

        Assert.Equal(Fields + 1, FieldsOf(Leader, "b").Length);
        Assert.Equal("field07000=added 0", FieldsOf(Leader, "b")[^1]);
        _cluster.AssertConverged();
    }

    [Fact]
    public void A_replica_that_has_missed_a_rename_there_and_back_gets_the_new_dots()
    {
        _cluster.Run(Leader, "RENAME a b", Third);
        _cluster.Run(Third, "SET a added 7000 1");
        _cluster.Run(Leader, "RENAME b a");

        Follower.Receive([new(HashScript.KeyOf("a"), Leader.StateOf(HashScript.KeyOf("a")))]);
        Follower.Receive([new(HashScript.KeyOf("a"), Third.StateOf(HashScript.KeyOf("a")))]);
        _cluster.Repair();

        Assert.Equal(Fields + 1, FieldsOf(Leader, "a").Length);
        _cluster.AssertConverged();
    }

    [Fact]
    public void A_replica_that_cannot_get_the_result_keeps_the_source()
    {
        _cluster.Run(Third, "SET a added 7000 1");
        var states = _cluster.Run(Leader, "RENAME a b");
        _cluster.Down = Leader;

        Assert.Equal(Refusal.Busy, Third.Receive(states));

        Assert.Equal(Fields + 1, FieldsOf(Third, "a").Length);
    }

    [Fact]
    public void Only_a_replica_with_exactly_the_renamed_cells_stores_the_part()
    {
        _cluster.Run(Third, "SET a added 7000 1");

        var prepared = _cluster.Prepare(Leader, "RENAME a b").States;

        Assert.Equal(Refusal.Busy, Third.Receive(prepared));
        Assert.Equal(Refusal.None, Follower.Receive(prepared));
    }

    [Fact]
    public void No_repair_changes_the_source_of_a_prepared_rename()
    {
        var source = HashScript.KeyOf("a");
        _cluster.Run(Third, "SET a added 7000 1");
        Follower.Receive(_cluster.Prepare(Leader, "RENAME a b").States);

        Assert.Equal(Refusal.Busy, Follower.Receive([new(source, Third.StateOf(source))]));
        Assert.Equal(Refusal.None, Commit(Leader));
        Assert.Equal(Refusal.Busy, Follower.Receive([new(source, Leader.StateOf(source))]));
        _cluster.Down = Leader;
        Assert.Equal(Refusal.None, Commit(Follower));

        Assert.Equal(Fields, FieldsOf(Follower, "b").Length);
        _cluster.Down = null;
        _cluster.Repair();
        Assert.Equal(["field07000=added 0"], FieldsOf(Follower, "a"));
        _cluster.AssertConverged();
    }

    [Fact]
    public void A_replica_that_has_only_one_source_of_a_swap_fetches_the_other_result()
    {
        _cluster.Run(Leader, "SET b next 5000 100", Follower);
        var prepared = _cluster.Prepare(Leader, "RENAME a c; RENAME b a").States;
        Third.Receive([prepared[0]]);
        Commit(Leader);

        Assert.Equal(Refusal.None, Commit(Third));

        Assert.Equal((100, Fields), (FieldsOf(Third, "a").Length, FieldsOf(Third, "c").Length));
    }

    [Fact]
    public void A_backup_has_the_result_of_a_rename_that_its_copies_have_yet_to_commit()
    {
        _cluster.Prepare(Leader, "RENAME a b; SET b new 7000 1");
        var copy = new PartitionCopy(Leader.Holder, ReplicaMeta.New, new Lazy<ulong>(0UL)) { Pages = Leader };
        var destination = HashScript.KeyOf("b");

        var (_, state) = Assert.Single(CommittedResults.MergeInto(copy, [], [.. Leader.Parts], destination.Key.Equals, StateOf));

        Assert.Equal(Fields + 1, state.Cells.On(Leader, destination).All(ObjectType.Hash).Count());

        SiblingSet StateOf(Key key) => Leader.StateOf(destination with { Key = key });
    }

    [Fact]
    public void Renames_that_keep_their_pages_merge_like_renames_that_copy() => Seeds.Run(0, 40, fresh: 1000, seed =>
        Assert.Equal(RunRandom(seed, hasRenames: false), RunRandom(seed, hasRenames: true)));

    /// <summary>Returns the fields of every key after each repair.</summary>
    private static List<string> RunRandom(int seed, bool hasRenames)
    {
        var random = new Random(seed);
        var cluster = new RenameCluster(hasRenames);
        List<string> seen = [];
        for (var step = 0; step < 40; step++)
        {
            var leader = cluster.Replicas[random.Next(3)];
            var script = string.Join("; ", Enumerable.Range(0, 1 + random.Next(3)).Select(_ => RandomCommand(random, step)));
            var reached = Array.FindAll(cluster.Replicas, replica => replica != leader && random.Next(3) > 0);
            cluster.Run(leader, script, reached);
            if (step % 10 != 9) continue;
            cluster.Repair();
            cluster.AssertConverged();
            seen.AddRange("abc".Select(key => string.Join(' ', FieldsOf(leader, $"{key}"))));
        }
        return seen;
    }

    private static string RandomCommand(Random random, int step)
    {
        char[] keys = ['a', 'b', 'c'];
        random.Shuffle(keys);
        return random.Next(8) switch
        {
            < 3 => $"SET {keys[0]} v{step} {random.Next(150)} {1 + random.Next(120)}",
            3 => $"DEL {keys[0]} {random.Next(50)} {random.Next(200)}",
            4 => $"EXPIRE {keys[0]} {random.Next(150)}",
            _ => $"RENAME {keys[0]} {keys[1]}",
        };
    }
}

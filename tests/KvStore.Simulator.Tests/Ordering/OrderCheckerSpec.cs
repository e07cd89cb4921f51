using KvStore.Simulator.Redis;
using KvStore.Simulator.Redis.Ordering;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Ordering;

public sealed class OrderCheckerSpec
{
    private const string Nil = "$-1", NoReply = "-CLOSED";

    private readonly WrittenHistory _history = new();

    [Fact]
    public void A_reader_may_see_the_start_of_a_pipeline()
    {
        _history.Add(0, "SET data 1", "+OK").Add(0, "SET flag 2", "+OK");
        _history.Add(1, "GET data", "$1 1").Add(1, "GET flag", Nil);

        Assert.Empty(OrderChecker.Check(_history.Calls));
    }

    [Fact]
    public void A_reader_may_not_see_the_end_of_a_pipeline_without_its_start()
    {
        _history.Add(0, "SET data 1", "+OK").Add(0, "RPUSH jobs 2", ":1");
        _history.Add(1, "LRANGE jobs 0 -1", "*1 $1 2").Add(1, "GET data", Nil);

        AssertCycle(Dependency.ConnectionOrder, Dependency.WriteRead, Dependency.ConnectionOrder, Dependency.ReadWrite);
    }

    [Fact]
    public void Two_pipelines_may_not_each_come_first_on_their_last_key()
    {
        _history.Add(0, "RPUSH x 1", ":2").Add(0, "RPUSH y 2", ":1");
        _history.Add(1, "RPUSH y 3", ":2").Add(1, "RPUSH x 4", ":1");
        _history.Later().Add(2, "LRANGE x 0 -1", "*2 $1 4 $1 1").Add(2, "LRANGE y 0 -1", "*2 $1 2 $1 3");

        AssertCycle(Dependency.ConnectionOrder, Dependency.WriteWrite, Dependency.ConnectionOrder, Dependency.WriteWrite);
    }

    [Theory]
    [InlineData("MSET x 1 y 2", "+OK")]
    [InlineData("MSET x 1 y 2", "-UNKNOWN")]
    [InlineData("APPEND x 1,; APPEND y 2,", "*2 :2 :2")]
    [InlineData("APPEND x 1,; APPEND y 2,", NoReply)]
    public void No_reader_may_see_half_of_a_call(string write, string reply)
    {
        _history.Add(0, write, reply).Add(1, "MGET x y", $"*2 $1 1 {Nil}");

        AssertCycle(Dependency.WriteRead, Dependency.ReadWrite);
    }

    [Fact]
    public void A_fault_excuses_the_order_of_a_pipeline()
    {
        _history.Add(0, "SET data 1", "+OK").Add(0, "SET flag 2", "+OK");
        _history.Add(1, "GET flag", "$1 2").Add(1, "GET data", Nil);

        Assert.NotEmpty(OrderChecker.Check(_history.Calls));
        Assert.Empty(OrderChecker.Check(_history.Calls, overlapsFault: call => call.Connection == 0));
    }

    [Fact]
    public void A_fault_does_not_excuse_half_of_a_call()
    {
        _history.Add(0, "MSET x 1 y 2", "+OK").Add(1, "MGET x y", $"*2 $1 1 {Nil}");

        Assert.NotEmpty(OrderChecker.Check(_history.Calls, overlapsFault: _ => true));
    }

    [Theory]
    [InlineData("SET x 1", "+OK")]
    [InlineData("APPEND x 1,", ":2")]
    public void A_read_must_see_a_write_that_was_acknowledged_before_it(string write, string reply)
    {
        _history.Add(0, write, reply).Later().Add(1, "GET x", Nil);

        AssertCycle(Dependency.RealTime, Dependency.ReadWrite);
    }

    [Fact]
    public void A_read_may_not_go_back_behind_an_earlier_read()
    {
        _history.Add(0, "SET x 1", "+OK").Add(0, "SET x 2", NoReply);
        _history.Later().Add(1, "GET x", "$1 2").Later().Add(2, "GET x", "$1 1");

        AssertCycle(Dependency.WriteRead, Dependency.RealTime, Dependency.ReadWrite);
    }

    [Fact]
    public void A_write_with_an_unknown_outcome_may_take_effect_late_or_never()
    {
        _history.Add(0, "RPUSH x 1", "-UNKNOWN").Add(0, "RPUSH x 2", "-UNKNOWN").Add(0, "RPUSH x 3", ":1");
        _history.Later().Add(1, "LRANGE x 0 -1", "*1 $1 3").Later().Add(1, "LRANGE x 0 -1", "*2 $1 3 $1 2");

        Assert.Empty(OrderChecker.Check(_history.Calls));
    }

    [Theory]
    [InlineData(Nil, Nil, true)]
    [InlineData("$1 1", Nil, true)]
    [InlineData("$1 1", "$1 2", true)]
    [InlineData(Nil, "$1 2", false)]
    public void A_lost_connection_leaves_a_prefix_of_its_commands(string first, string second, bool isPrefix)
    {
        _history.Add(0, "SET x 1", NoReply).Add(0, "SET y 2", NoReply);
        _history.Later().Add(1, "GET y", second).Add(1, "GET x", first);

        Assert.Equal(isPrefix, OrderChecker.Check(_history.Calls).Count == 0);
    }

    [Theory]
    [InlineData("invented value", ":1", "*1 $1 9")]
    [InlineData("refused write", "-BUSY", "*1 $1 1")]
    [InlineData("repeated write", ":1", "*2 $1 1 $1 1")]
    [InlineData("wrong length", ":2", "*1 $1 1")]
    public void A_reply_that_no_order_explains_is_named(string kind, string written, string read)
    {
        _history.Add(0, "RPUSH x 1", written).Add(1, "LRANGE x 0 -1", read);

        Assert.StartsWith(kind, Assert.Single(OrderChecker.Check(_history.Calls)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_has_one_order_for_all_readers()
    {
        _history.Add(0, "RPUSH x 1", NoReply).Add(1, "RPUSH x 2", NoReply);
        _history.Add(2, "LRANGE x 0 -1", "*1 $1 2").Add(3, "LRANGE x 0 -1", "*2 $1 1 $1 2");

        Assert.StartsWith("diverging reads", Assert.Single(OrderChecker.Check(_history.Calls)), StringComparison.Ordinal);
    }

    [Fact]
    public void Commands_and_transactions_of_a_strong_bucket_have_one_order_without_pipelining()
    {
        using var world = new World(SimulationOptions.Draw(1, "order"));
        var cluster = new RedisCluster(world, nodes: 3);
        world.Run(async () =>
        {
            await cluster.Start();
            var connections = new List<RecordedConnection>();
            for (var node = 0; node < 3; node++)
                connections.Add(new RecordedConnection(node, await cluster.Connect(node, RedisCluster.Strong), () => world.Now));

            var history = await new OrderLoad(connections, world.Random.Next) { MaxDepth = 1 }.Run(pipelines: 100);

            Assert.Empty(OrderChecker.Check(history));
        });
    }

    private void AssertCycle(params Dependency[] expected)
    {
        var cycle = Assert.Single(OrderChecker.Check(_history.Calls));
        var reasons = cycle.Split('\n').Where(line => line.Contains("precedes", StringComparison.Ordinal))
            .Select(line => Enum.Parse<Dependency>(line.Split(' ')[^1]));
        Assert.Equal(expected.Order(), reasons.Order());
    }
}

using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.SizeLimits;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Tests.Memory;

/// <summary>Tests the memory of commands at their leader.</summary>
public sealed class CommandMemorySpec
{
    private const int Small = RequestMemory.SmallBytes, Heavy = CommandMemory.HeavyLimit, ValueBytes = 1_000_000;
    private const string LargeState = "redis.call('del', KEYS[1]) return #string.rep('x', 5e6)";

    private readonly RequestMemory _node = RequestMemory.OfNode(1 << 20);
    private readonly LeaderGate _gate;
    private TimeSpan _now, _delay;
    private BucketUse? _use;
    private bool _isWithdrawn, _isAbandoned;

    public CommandMemorySpec() => _gate = new LeaderGate(_node);

    [Fact]
    public void A_write_whose_reply_exceeds_its_limit_changes_nothing()
    {
        Assert.InRange(Run(Small, "GETDEL", "k").Needs, ValueBytes, ValueBytes + 100);
        Assert.Equal(0, _node.Held);
    }

    [Theory]
    [InlineData("GETDEL", "k")]
    [InlineData("APPEND", "k", "x")]
    [InlineData("EVAL", LargeState, "1", "k")]
    public void Replies_values_and_Lua_states_need_the_memory_that_another_command_holds(params string[] words)
    {
        var holder = Run(Heavy, "GETDEL", "k").Command;
        Assert.True(Run(Heavy, words).Needs > 0);
        holder.ReleaseMemory();
        var (command, _, hasChanged) = Run(Heavy, words);
        command.ReleaseMemory();
        Assert.Equal((true, 0L), (hasChanged, _node.Held));
    }

    [Fact]
    public void Heavy_work_needs_a_reservation_at_its_port()
    {
        Assert.Equal(Heavy, Run(Small, "EVAL", LargeState, "1", "k").Needs);
        Assert.Equal(Heavy, Run(Small, ["SADD", "k", .. Enumerable.Range(0, 30_000).Select(i => $"{i}")]).Needs);
    }

    [Fact]
    public void The_writers_of_one_key_are_charged_once() =>
        Assert.True(Run(Heavy, "APPEND", "k", "x").HasChanged && Run(Heavy, "APPEND", "k", "y").HasChanged);

    [Fact]
    public void A_large_write_runs_only_if_its_port_or_its_leader_expects_it()
    {
        var (command, needs, _) = Run(Small, "APPEND", "k", "x");
        Assert.InRange(needs, ValueBytes - 100, ValueBytes);
        Assert.Equal(ValueBytes, _node.LargeValues.SizeOf(command.Keys[0]));
        Assert.True(new LeaderTicket(_gate, _now).TryUseValue(command.Keys[0], ValueBytes, limit: 0, _now));
        Assert.True(Run(Small, "APPEND", "k", "x").HasChanged);
    }

    [Fact]
    public void A_large_write_returns_to_its_port_if_it_is_late_or_the_logs_are_behind()
    {
        _delay = TimeSpan.FromSeconds(3);
        Assert.True(Run(Heavy, "APPEND", "k", "x").Needs > 0);
        _delay = TimeSpan.Zero;
        _node.ChangeLogBacklog(_node.Limit);
        Assert.True(Run(Heavy, "APPEND", "k", "x").Needs > 0);
        Assert.True(Run(Heavy, "GETDEL", "k").HasChanged);
    }

    [Fact]
    public void A_command_is_either_withdrawn_or_evaluated()
    {
        Assert.False(Run(Heavy, "PEXPIRE", "k", "0").Command.TryWithdraw());
        _isWithdrawn = true;
        Assert.False(Run(Heavy, "PEXPIRE", "k", "0").HasChanged);
    }

    [Fact]
    public void An_evaluation_that_ends_after_its_batch_has_timed_out_keeps_no_memory()
    {
        _isAbandoned = true;
        Assert.True(Run(Heavy, "GETDEL", "k").HasChanged);
        Assert.Equal(0, _node.Held);
    }

    [Fact]
    public void A_late_evaluation_that_a_full_bucket_refuses_keeps_no_memory()
    {
        _isAbandoned = true;
        _use = new BucketUse(BucketCatalogue.New(Quorum.Create(1, 1, 1)).Find(BucketName.Default)!, recent: null)
        {
            WhyFull = "it is full",
        };
        Assert.False(Run(Heavy, "EVAL", "redis.call('append', KEYS[1], string.rep('x', 2e4))", "1", "k").HasChanged);
        Assert.Equal(0, _node.Held);
    }

    [Fact]
    public void A_command_that_never_ends_loses_its_memory_after_its_deadline()
    {
        Run(Heavy, "GETDEL", "k");
        _now = TimeSpan.FromMinutes(1);
        Assert.True(Run(Heavy, "GETDEL", "k").HasChanged);
    }

    [Fact]
    public void An_evaluation_at_a_port_gets_the_memory_of_an_overdue_command()
    {
        Run(Heavy, "GETDEL", "k");
        Assert.False(CommandMemory.AtPort(_gate, Heavy, () => _now).TryHold(ValueBytes));
        _now = TimeSpan.FromMinutes(1);
        Assert.True(CommandMemory.AtPort(_gate, Heavy, () => _now).TryHold(ValueBytes));
    }

    [Fact]
    public void A_client_that_reserves_nothing_is_refused_while_too_many_replies_are_unsent()
    {
        _node.ChangeUnsent(_node.Limit + 1);
        Assert.False(Run(0, "GETDEL", "k").HasChanged);
        _node.ChangeUnsent(-1);
        Assert.True(Run(0, "GETDEL", "k").HasChanged);
    }

    private static byte[] BytesOf(string word) => Encoding.ASCII.GetBytes(word);

    private (ReceivedCommand Command, int Needs, bool HasChanged) Run(int replyLimit, params string[] words)
    {
        var encoded = InvocationCodec.Encode(new Invocation(words[0], [.. words.Skip(1).Select(BytesOf)]));
        var request = new ClientProtocol.RunCommand(
            default, new BucketKey(BucketName.Default, Key.Of("k")), encoded, TimeSpan.FromSeconds(5))
        {
            ReplyLimit = replyLimit,
        };
        Assert.True(ReceivedCommand.TryRead(request, _now, out var command, out _));
        command.ChargeTo(_gate, request, ticket: null);
        command.WritesToLog = true;
        command.Use = _use;
        if (_isAbandoned) command.Abandon();
        if (_isWithdrawn) Assert.True(command.TryWithdraw());
        KeyValue?[] values = [words[0] == "SADD" ? KeyValue.Nothing : new KeyValue(true, new byte[ValueBytes], 0)];
        var at = new CommandContext(1, 1, 1 << 20, () => _now + _delay);
        var needs = ReplyShortage.In(command.Run(command.Keys, values, at).Answer)?.Bytes ?? 0;
        Assert.True(needs == 0 || values[0] is null, "a refused command has changed its key");
        return (command, needs, values[0] is not null);
    }
}

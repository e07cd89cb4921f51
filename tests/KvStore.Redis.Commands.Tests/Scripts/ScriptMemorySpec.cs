using static KvStore.Redis.Commands.Tests.TestKeys;

namespace KvStore.Redis.Commands.Tests.Scripts;

/// <summary>A script ends as soon as its node has no memory for what it has built outside Lua.</summary>
public sealed class ScriptMemorySpec
{
    private const int MiB = 1 << 20, MemoryBytes = 8 * MiB;

    [Theory]
    [InlineData(false, "for i = 1, 100 do redis.call('SETRANGE', i, 1e6, 'x') end")]
    [InlineData(false, "for i = 1, 100 do redis.pcall('SETBIT', i, 8e6, 1) end")]
    [InlineData(false, "for i = 1, 100 do redis.call('BITFIELD', i, 'SET', 'u8', 8e6, 1) end")]
    [InlineData(false, "redis.call('SETRANGE', 0, 1e6, 'x') for i = 1, 100 do redis.call('BITOP', 'NOT', i, 0) end")]
    [InlineData(false, "local t, s = {}, ('x'):rep(1e3):rep(1e3) for i = 1, 50 do t[i] = s end redis.call('MSET', unpack(t))")]
    [InlineData(false, "local s = ('x'):rep(1e3):rep(1e3) for i = 1, 12 do redis.call('PUBLISH', 'c', s) end")]
    [InlineData(true, "for i = 1, 100 do redis.call('SETRANGE', 'k', 1e6, i) end")]
    [InlineData(true, "for i = 1, 100 do redis.call('SETRANGE', 'k', 1e6, i) redis.call('SET', 'k', '') end")]
    public void A_script_stops_at_the_first_allocation_that_does_not_fit(bool recordsChanges, string script)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var keys = Run(script, recordsChanges);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 * MemoryBytes);
        Assert.True(keys.Work.LacksMemory);
        Assert.Empty(keys.Changes);
    }

    [Theory]
    [InlineData("for i = 1, 100 do redis.call('SETRANGE', 'k', 1e6, i) end")]
    [InlineData("local s = ('x'):rep(1e3):rep(1e3) for i = 1, 20 do redis.call('SET', 'k', s) end")]
    public void Overwritten_values_and_earlier_arguments_are_not_charged(string script)
    {
        var keys = Run(script, recordsChanges: false);
        Assert.False(keys.Work.LacksMemory);
        Assert.Single(keys.Changes);
    }

    [Fact]
    public void Very_many_absent_keys_are_charged() =>
        Assert.True(Run("for i = 1, 20000 do redis.call('EXISTS', i) end", recordsChanges: false).Work.LacksMemory);

    private static KeyValues Run(string script, bool recordsChanges)
    {
        var invocation = Read("EVAL", script, "0");
        Assert.True(CommandTable.TryParse(invocation, out var command, out _));
        var keys = new KeyValues { Work = new WorkBudget { Memory = new SmallMemory() }, Source = _ => KeyValue.Nothing };
        keys.Run(command, invocation, new CommandContext(Now: 1, Random: 1, MiB) { RecordsChanges = recordsChanges });
        return keys;
    }

    private sealed class SmallMemory : IWorkMemory
    {
        public bool TryHold(long total) => total <= MemoryBytes;
    }
}

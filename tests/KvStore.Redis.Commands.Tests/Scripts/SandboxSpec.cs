using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Tests.Scripts;

/// <summary>Every script terminates, and leaves nothing behind except its changes.</summary>
public sealed class SandboxSpec
{
    private const string Time = "ran too long", Memory = "took too much memory", Large = "reply is too large";

    private readonly TestKeys _keys = new();

    [Theory]
    [InlineData(Time, "while true do end")]
    [InlineData(Time, "for i = 1, 1, 0 do end")]
    [InlineData(Time, "while true do pcall(function() while true do end end) end")]
    [InlineData(Time, "local function f() while true do xpcall(f, f) end end f()")]
    [InlineData(Time, "while true do redis.pcall('get', 'k') end")]
    [InlineData(Time, "return ('a'):rep(60):find(('a*'):rep(30) .. 'b')")]
    [InlineData(Time, "return ('a'):rep(2e6):find(('a'):rep(1e6) .. 'b', 1, true)")]
    [InlineData(Time, "return ('x'):rep(1e12)")]
    [InlineData(Time, "table.insert({}, -1e15, 1)")]
    [InlineData(Time, "table.sort({1, 2, 3}, function() while true do end end)")]
    [InlineData(Time, "while true do loadstring('return 1') end")]
    [InlineData(Time, "local t = {} for i = 1, 9 do t[i] = t end return cmsgpack.pack(t)")]
    [InlineData(Memory, "local s = 'x' while true do s = s .. s end")]
    [InlineData(Memory, "return pcall(string.rep, ('x'):rep(1e4), 1e5)")]
    [InlineData(Memory, "local t, s = {}, ('x'):rep(1e5) while true do t[#t + 1] = s .. #t end")]
    [InlineData(Memory, "return ('x'):rep(4e6):match(('('):rep(30) .. '.*' .. (')'):rep(30))")]
    [InlineData(Large, "local t = {} t[1] = t return t")]
    [InlineData(Large, "local t = {} t.map = t return t")]
    [InlineData(Large, "local t = {('x'):rep(1000)} for i = 1, 20 do t = {t, t, t} end return t")]
    public void A_script_that_reaches_a_limit_is_stopped_and_changes_nothing(string limit, string script)
    {
        Assert.Matches($"^-ERR the script.*{limit}.*nothing was changed", Eval($"redis.call('set', 'k', 1) {script}"));
        Assert.Equal(":0", Eval("return redis.call('exists', 'k')"));
    }

    [Theory]
    [InlineData("stack overflow", "local function f() return 1 + f() end return f()")]
    [InlineData("stack overflow", "local function f() table.sort({1, 2}, f) end f()")]
    [InlineData("stack overflow", "return setmetatable({}, {__index = function(t, k) return t[k] end}).x")]
    [InlineData("pattern too complex", "return ('a'):rep(1e4):find(('a?'):rep(1e4))")]
    [InlineData("not allowed from script", "return redis.call('subscribe', 'k')")]
    [InlineData("not allowed from script", "return redis.call('kv.exec', 0)")]
    [InlineData("Unknown Redis command", "return redis.call('nope')")]
    [InlineData("the key 'other' is not in KEYS", "return redis.call('del', 'k', 'other')")]
    [InlineData("binary chunk", "assert(loadstring('\\27Lua'))")]
    [InlineData("readonly table", "string.len = nil")]
    [InlineData("readonly table", "getmetatable('').__index.len = nil")]
    [InlineData("readonly table", "os.clock = nil")]
    [InlineData("readonly table", "table.insert(cjson, 1)")]
    [InlineData("readonly table", "select(2, pairs(redis)).call = nil")]
    [InlineData("readonly table", "rawget(_G, 'math').pi = 3")]
    public void A_script_that_fails_reports_why_and_keeps_what_it_wrote(string why, string script)
    {
        Assert.Matches($"^-ERR .*{why}", Eval($"redis.call('set', 'k', 1) {script}"));
        Assert.Equal(":1", Eval("return redis.call('exists', 'k')"));
    }

    [Theory]
    [InlineData("local kind = type(1) _ENV = {} return kind == 'number'")]
    [InlineData("local before = redis.call('get', 'k') redis.setresp(3) return before == false")]
    [InlineData("local before = cjson.encode(0.125) cjson.encode_number_precision(1) return before ~= cjson.encode(0.125)")]
    [InlineData("return os.clock() == 1e-6")]
    [InlineData("KEYS[#KEYS + 1] = 'more' return #KEYS == 2")]
    [InlineData("return tostring({}) == 'table: 0x000000000001'")]
    [InlineData("return cjson.encode({c = 1, a = 2, b = 3}) == '{\"a\":2,\"b\":3,\"c\":1}'")]
    [InlineData(
        "local ran setmetatable({}, {__gc = function() ran = true end}) for i = 1, "
        + "300 do ('x'):rep(999):rep(300) end return not ran")]
    [InlineData("local t = setmetatable({{}}, {__mode = 'v'}) for i = 1, 300 do ('x'):rep(999):rep(300) end return t[1] ~= nil")]
    public void A_script_sees_nothing_of_earlier_runs_or_of_its_machine(string script) =>
        Assert.Equal([":1", ":1"], [Eval(script), Eval(script)]);

    [Fact]
    public void Time_and_random_numbers_come_from_the_command_context()
    {
        string Run(ulong random) =>
            Resp.Of(_keys.Run(TestKeys.Read("EVAL", "return math.random(1e9)", "0"), TestKeys.At(0, random)));
        Assert.Equal(Run(1), Run(1));
        Assert.NotEqual(Run(1), Run(2));
        Assert.Equal("*2 $1 1 $6 234000", Eval("return redis.call('time')"));
    }

    [Fact]
    public void The_clock_stops_a_script_whose_steps_are_slow()
    {
        var script = "local a, b = ('x'):rep(4e6), ('x'):rep(4e6) while a == b do end";
        var looks = 0;
        var at = TestKeys.At(0) with { Clock = () => TimeSpan.FromMilliseconds(5 * looks++) };
        Assert.Contains(Time, Resp.Of(_keys.Run(TestKeys.Read("EVAL", script, "0"), at)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "^:1")]
    [InlineData(100, Time)]
    public void Only_processor_time_counts_toward_the_time_limit(int millisecondsPerReading, string reply)
    {
        var looks = 0;
        var readings = 0;
        var at = TestKeys.At(0) with
        {
            Clock = () => TimeSpan.FromMinutes(looks++),
            ProcessorTime = () => TimeSpan.FromMilliseconds(50_000 + millisecondsPerReading * readings++),
        };
        Assert.Matches(reply, Resp.Of(_keys.Run(TestKeys.Read("EVAL", "for i = 1, 1e5 do end return 1", "0"), at)));
    }

    [Fact]
    public void The_processor_time_is_not_read_while_the_clock_stands_still()
    {
        var at = TestKeys.At(0) with { Clock = () => TimeSpan.Zero, ProcessorTime = () => throw new InvalidOperationException() };
        Assert.Equal(Reply.One, _keys.Run(TestKeys.Read("EVAL", "for i = 1, 1e5 do end return 1", "0"), at));
    }

    [Fact]
    public void The_scripts_of_a_transaction_share_their_time()
    {
        var script = TestKeys.Read("EVAL", $"for i = 1, {ScriptLimits.Steps * 0.6} do end return 1", "0");
        Assert.Matches(
            $@"^\*3 :1 -ERR.*{Time}.* -ERR.*{Time}",
            Resp.Shown(Resp.Of(_keys.Run(Transaction.Of([], [script, script, script]), TestKeys.At(0)))));
    }

    [Fact]
    public void Very_many_keys_give_a_script_further_steps()
    {
        var script = $"for i = 1, 20000 do redis.call('EXISTS', i) end for i = 1, {ScriptLimits.Steps * 0.95} do end return 1";
        var invocation = TestKeys.Read("EVAL", script, "0");
        Assert.True(CommandTable.TryParse(invocation, out var command, out _));
        var keys = new KeyValues { Source = _ => KeyValue.Nothing };
        Assert.Equal(Reply.One, keys.Run(command, invocation, TestKeys.At(0)));
    }

    [Theory]
    [InlineData(" ", ScriptLimits.SourceBytes, "pass data as arguments")]
    [InlineData("a or ", ScriptLimits.Branches + 1, "split it")]
    [InlineData("(", 50_000, "Error compiling")]
    [InlineData("[[", 100_000, "Error compiling")]
    public void A_source_beyond_the_limits_of_the_compiler_is_refused(string part, int times, string why) =>
        Assert.Contains(why, Eval($"return {string.Concat(Enumerable.Repeat(part, times))}1"), StringComparison.Ordinal);

    private string Eval(string script) => Resp.Shown(_keys.Ask(1234, "EVAL", script, "1", "k"));
}

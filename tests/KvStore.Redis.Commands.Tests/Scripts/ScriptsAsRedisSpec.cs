namespace KvStore.Redis.Commands.Tests.Scripts;

/// <summary>
/// Runs the same scripts on a real redis-server and on our implementation. The replies, errors and resulting values must be
/// byte-identical.
/// </summary>
public sealed class ScriptsAsRedisSpec
{
    private static readonly int Count = TestLength.Of(4_000, 60_000);

    /// <summary>The file has one script per line; ¶ stands for a line break.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public Task Chosen_scripts_give_the_same_replies_as_Redis() =>
        Compare(File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Scripts", "alike.txt"))
            .Select(line => line.Replace('¶', '\n')));

    [Fact]
    [Trait("Run", "Release")]
    public Task Generated_scripts_give_the_same_replies_as_Redis() =>
        Compare(Enumerable.Range(0, Count).Select(seed => new GeneratedScripts(new Random(seed)).Next()));

    [Fact]
    [Trait("Run", "Release")]
    public Task A_function_can_have_200_local_variables()
    {
        var locals = string.Concat(Enumerable.Range(1, 200).Select(i => $"local v{i} = {i} "));
        return Compare([$"{locals} return v1 + v200", $"return (function() {locals} return v200 end)()"]);
    }

    /// <summary>Each is valid Lua 5.1 or fails in Redis, and docs/reference/redis-differences.md lists it.</summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData("local goto = 1 return goto", ":1", "-ERR Error compiling")]
    [InlineData("local _ENV = 5 return type(_ENV)", "number", "attempt to index")]
    [InlineData("return (function(...) return arg.n end)(1, 2)", ":2", "nonexistent global variable 'arg'")]
    [InlineData("for i = 1, 0/0 do return 1 end return 0", ":0", ":1")]
    [InlineData("for k, v in next, {7}, nil, 5 do return v end", ":7", "non-closable value")]
    [InlineData("local n = #'abcdefgh' for i = 1, 5 do n = n * n end return tostring(n > 0)", "true", "false")]
    [InlineData("local function t() return setmetatable({}, {__eq = function() return 1 end}) end return tostring(t() == t())",
        "false", "true")]
    [InlineData("return setmetatable({}, {__lt = function() return true end}) < 1", "attempt to compare", ":1")]
    [InlineData("local m = {} local t = setmetatable({}, m) m.__lt = function() end return t <= t", ":1", "attempt to compare")]
    [InlineData("local m = {__lt = type} setmetatable({}, m) return type(m.__le)", "nil", "function")]
    [InlineData("return 1 .. setmetatable({}, {__concat = function(a) return type(a) end})", "number", "string")]
    [InlineData("local function f(n) if n == 0 then return 0 end return f(n - 1) end return f(1e6)", ":0", "-ERR")]
    [InlineData("return 7 // 2 + (1 & 3)", "-ERR Error compiling", ":4")]
    [InlineData("return type(load)", "function", "nonexistent global variable 'load'")]
    [InlineData("return type(table.setn)", "function", "nil")]
    public async Task Documented_differences_are_as_described(string script, string inRedis, string here)
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        Assert.Contains(inRedis, redis.Ask("EVAL", script, "0"), StringComparison.Ordinal);
        Assert.Contains(here, new TestKeys().Ask(0, "EVAL", script, "0"), StringComparison.Ordinal);
    }

    private static async Task Compare(IEnumerable<string> scripts)
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var different = new List<string>();
        foreach (var script in scripts)
        {
            var keys = new TestKeys();
            string[][] commands =
                [["EVAL", script, "3", "a", "b", "c", "5", "hello world"], ["MGET", "a", "b", "c"], ["DEL", "a", "b", "c"]];
            foreach (var command in commands) redis.Send(command);
            var here = string.Concat(commands.Select(command => keys.Ask(now, command)));
            var there = string.Concat(commands.Select(_ => redis.Receive()));
            if (here != there)
                different.Add(
                    $"{script.Replace('\n', '¶')}\n  redis-server: {Resp.Shown(there)}\n  here:         {Resp.Shown(here)}");
        }
        Assert.True(
            different.Count == 0,
            $"{different.Count} differ:\n{string.Join('\n', different.OrderBy(one => one.Length).Take(15))}".Replace('\0', '°'));
    }
}

using System.Text;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Redis.Commands.Tests.Scripts;

/// <summary>The scripts of common programs are proven, and no proven script uses an undeclared key.</summary>
public sealed class DeclaredKeysProofSpec
{
    private const int Seeds = 5000;

    [Theory]
    // The forms of Redlock, StackExchange.Redis's locks, Microsoft's cache and rate limiters.
    [InlineData("if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end")]
    [InlineData("""
        local current = redis.call('get', KEYS[1])
        if (current == false) then return redis.call('set', KEYS[1], ARGV[1], 'PX', 100) and 1 or 0
        elseif (current == ARGV[1]) then return redis.call('pexpire', KEYS[1], ARGV[2]) end
        """)]
    [InlineData("""
        -- Return 0 unless all KEYS have the value.
        for i, key in ipairs(KEYS) do if redis.call("get", key) ~= ARGV[1] then return 0 end end
        for i, key in ipairs(KEYS) do redis.pcall("set", key, ARGV[1], "PX", ARGV[2]) end
        return #KEYS
        """)]
    [InlineData("""
        redis.call('HSET', KEYS[1], 'absexp', ARGV[1], 'sldexp', ARGV[2], 'data', ARGV[4])
        if ARGV[3] ~= '-1' then redis.call('EXPIRE', KEYS[1], ARGV[3]) end
        return 1
        """)]
    [InlineData("""
        local key = KEYS[1]
        local now = redis.call('TIME')[1]
        redis.call('ZREMRANGEBYSCORE', key, 0, now - 60)
        if redis.call('ZCARD', key) < 10 then redis.call('ZADD', key, now, now .. ':' .. math.random()) end
        return {key, now}
        """)]
    [InlineData("local from, to, n = KEYS[1], KEYS[2], tonumber(ARGV[1]); return redis.call('RENAME', from, to)")]
    [InlineData("for i = 1, #KEYS do local key = KEYS[i] redis.call('DEL', key, KEYS[#KEYS + 1 - i]) end")]
    [InlineData("for _, key in pairs(KEYS) do if key == ARGV[1] then redis.call('DEL', key) end end")]
    [InlineData("local key = KEYS[1] local function get() return redis.call('GET', key) end return get()")]
    [InlineData("return redis.call('RPUSH', KEYS[1], unpack(ARGV))")]
    [InlineData("return redis.call('DEL', unpack(KEYS))")]
    [InlineData("return redis.call('MSET', KEYS[1], unpack(ARGV), KEYS[2], ARGV[1])")]
    [InlineData("return redis.call('OBJECT', 'ENCODING', KEYS[1])")]
    [InlineData("return redis.call('SORT', KEYS[1], 'LIMIT', 0, 5, 'alpha')")]
    [InlineData("redis.log(redis.LOG_DEBUG, KEYS[1]) redis.call('PUBLISH', ARGV[1], 1) return redis.status_reply('OK')")]
    [InlineData("--[==[ ]] redis.call('GET', 'other') ]==] return [[redis.call('GET', 'other')]] .. '\\' _G'")]
    [InlineData("#!lua flags=no-writes\nreturn redis.call('GET', KEYS[1])")]
    public void A_script_in_a_common_form_is_proven(string script)
    {
        Assert.Null(ScriptSource.Check(TestKeys.Bytes(script)));
        Assert.True(IsProven(script));
        Assert.False(UsesUndeclaredKey(script));
    }

    [Theory]
    // Key arguments.
    [InlineData("redis.call('GET', 'other')")]
    [InlineData("redis.call('GET', ARGV[1])")]
    [InlineData("redis.call('GET', KEYS[1] .. ':x')")]
    [InlineData("redis.call('GET', KEYS[9] or 'other')")]
    [InlineData("redis.call('GET', KEYS[1]:upper())")]
    [InlineData("redis.call('GET', unpack(KEYS) .. ':x')")]
    [InlineData("redis.call('DEL', KEYS[1], 'other')")]
    [InlineData("redis.call('OBJECT', 'ENCODING', 'other')")]
    [InlineData("redis.call('SET', KEYS[1], tostring(redis.call('GET', 'other')))")]
    // Several results, and commas that separate no arguments.
    [InlineData("redis.call('GET', unpack(ARGV, 1, 1))")]
    [InlineData("redis.call('MSET', KEYS[1], unpack{1, 'other', 2})")]
    [InlineData("redis.call('OBJECT', unpack({'ENCODING', 'other'}))")]
    [InlineData("redis.call('BLPOP', KEYS[1], unpack({'other', 0}))")]
    [InlineData("local function f(...) redis.call('MSET', KEYS[1], ...) end f(1, 'other', 2)")]
    [InlineData("local function f() return 1, 'other', 2 end redis.call('MSET', KEYS[1], f[[]])")]
    [InlineData("redis.call('MSET', KEYS[1], function() return 1, KEYS[1], 2, KEYS[1], 3 end and 1, 'other', 2)")]
    [InlineData("redis.call('MSET', KEYS[1], function() local a, b = 1, KEYS[1], 2 end and 1, 'other', 2)")]
    // Commands.
    [InlineData("local name = 'GET' redis.call(name, 'other')")]
    [InlineData("local xTIMEx = 'GET' redis.call(xTIMEx, 'other')")]
    [InlineData("redis.call('TIME' and 'GET', 'other')")]
    [InlineData("redis.call('\\71ET', 'other')")]
    [InlineData("redis.call(unpack({'GET', 'other'}))")]
    [InlineData("redis.call('KEYS', KEYS[1])")]
    [InlineData("redis.call('SCAN', 0)")]
    [InlineData("redis.call('ZUNIONSTORE', KEYS[1], 1, 'other')")]
    [InlineData("redis.call('XREAD', 'STREAMS', 'other', 0)")]
    [InlineData("redis.call('GEORADIUS', KEYS[1], 0, 0, 1, 'km', 'STORE', 'other')")]
    [InlineData("redis.call('SORT', KEYS[1], 'STORE', 'other')")]
    [InlineData("redis.call('RPUSH', KEYS[1], 1) redis.call('SORT', KEYS[1], 'BY', '*')")]
    [InlineData("redis.call('RPUSH', KEYS[1], 1) redis.call('SORT_RO', KEYS[1], 'GET', '*')")]
    // Other ways to redis.call.
    [InlineData("local r = redis r.call('GET', 'other')")]
    [InlineData("local call = redis.call call('GET', 'other')")]
    [InlineData("redis['call']('GET', 'other')")]
    [InlineData("pcall(redis.call, 'GET', 'other')")]
    [InlineData("rawget(redis, 'call')('GET', 'other')")]
    [InlineData("_G['redis'].call('GET', 'other')")]
    [InlineData("_ENV['redis'].call('GET', 'other')")]
    [InlineData("loadstring[[redis.call('GET', 'other')]]()")]
    [InlineData("--[[ ]] redis --\n . call('GET', 'other')")]
    [InlineData("local s = '\\\\' redis.call('GET', 'other') --'")]
    [InlineData("--\rredis.call('GET', 'other')")]
    public void A_script_that_calls_a_command_on_another_key_is_not_proven(string script)
    {
        Assert.True(UsesUndeclaredKey(script));
        Assert.False(IsProven(script));
    }

    [Theory]
    [InlineData("KEYS[1] = 'other'")]
    [InlineData("local x; KEYS[1], x = 'other', 1")]
    [InlineData("KEYS[1], ({}).x, ARGV[1] = 'other', 1, 2")]
    [InlineData("local KEYS = ARGV")]
    [InlineData("local t = KEYS t[1] = 'other'")]
    [InlineData("table.insert(KEYS, 1, 'other')")]
    [InlineData("rawset(KEYS, 1, 'other')")]
    [InlineData("local _, t = ipairs(KEYS) t[1] = 'other'")]
    [InlineData("local function ipairs(t) t[1] = 'other' return next, {} end for _ in ipairs(KEYS) do end")]
    [InlineData("local unpack = table.insert unpack(KEYS, 1, 'other')")]
    [InlineData("local t = {['unpack'] = table.insert} t.unpack(KEYS, 1, 'other')")]
    [InlineData("local n = #KEYS ^ setmetatable({}, {__pow = function(t) t[1] = 'other' return t end})")]
    [InlineData("local _ENV = setmetatable({['KEYS'] = ARGV}, {__index = _ENV})")]
    public void A_script_that_changes_KEYS_is_not_proven(string change) =>
        A_script_that_calls_a_command_on_another_key_is_not_proven($"{change} redis.call('GET', KEYS[1])");

    [Theory]
    [InlineData("key = 'other' USE")]
    [InlineData("local x; key, x = 'other', 1 USE")]
    [InlineData("local function f() return {} end key, f'x'.y, f{}[1] = 'other', 1, 2 USE")]
    [InlineData("local function f() key = 'other' end f() USE")]
    [InlineData("local key = 'other' USE")]
    [InlineData("local key <const> = 'other' USE")]
    [InlineData("local key, x <const> = 'other', 1 USE")]
    [InlineData("local x, key = KEYS[1], 'other' USE")]
    [InlineData("local key, x = 'other', KEYS[1] USE")]
    [InlineData("local key = KEYS[1] .. ':x' USE")]
    [InlineData("local key = KEYS[1] and 'other' USE")]
    [InlineData("local key = KEYS[1]\n:upper() USE")]
    [InlineData("local function f(x, key) USE end f(1, 'other')")]
    [InlineData("for key = 1, 2 do USE end")]
    [InlineData("for key in ipairs(KEYS) do USE end")]
    [InlineData("for key, x in ipairs(KEYS) do USE end")]
    [InlineData("for _, key in ipairs(ARGV) do USE end")]
    [InlineData("local self, t = KEYS[1], {} function t:f() redis.call('GET', self) end t.f('other')")]
    [InlineData("do local _VERSION = KEYS[1] end redis.call('GET', _VERSION)")]
    public void A_variable_that_may_hold_another_value_is_no_key(string rest)
    {
        var used = rest.Replace("USE", "redis.call('GET', key)", StringComparison.Ordinal);
        A_script_that_calls_a_command_on_another_key_is_not_proven($"local key = KEYS[1] {used}");
    }

    [Theory]
    [InlineData("server.call('GET', 'other')")]
    [InlineData("getfenv()['redis'].call('GET', 'other')")]
    [InlineData("redis.call'TIME'")]
    [InlineData("redis.call{'GET', 'other'}")]
    [InlineData("redis.call()")]
    [InlineData("redis.call('SORT', unpack(KEYS))")]
    [InlineData("redis.call('NOPE', KEYS[1])")]
    [InlineData("redis.call('GET', KEYS[")]
    public void A_script_in_an_unknown_form_is_not_proven(string script) => Assert.False(IsProven(script));

    /// <summary>Before you add a name here, reject it in the proof if it is a string, or leads to commands or globals.</summary>
    [Fact]
    public void The_proof_knows_every_global_of_the_sandbox()
    {
        const string script = "local all = {} for name in pairs(_G) do all[#all + 1] = name end return table.concat(all, ' ')";
        const string known = "ARGV KEYS _G _KV_FOR _KV_MOD _KV_TEXT _VERSION assert bit cjson cmsgpack collectgarbage error "
            + "gcinfo getmetatable ipairs loadstring math next os pairs pcall rawequal rawget rawset redis select setmetatable "
            + "string struct table tonumber tostring type unpack xpcall";

        Assert.Equal(known, new TestKeys().Ask(0, "EVAL", script, "0").Split("\r\n")[1]);
    }

    [Fact]
    public void No_generated_script_that_is_proven_uses_an_undeclared_key()
    {
        var proven = 0;
        var straying = 0;
        for (var seed = 0; seed < Seeds; seed++)
        {
            var script = new GeneratedKeyUses(new Random(seed)).Next();
            Assert.True(ScriptSource.Check(TestKeys.Bytes(script)) is null, $"Seed {seed} does not compile: {script}");
            var isProven = IsProven(script);
            var strays = UsesUndeclaredKey(script);

            Assert.False(isProven && strays, $"Seed {seed}: {script}");
            if (isProven) proven++;
            if (strays) straying++;
        }

        // The property would also hold if the generator produced only one kind of script.
        Assert.InRange(proven, Seeds / 10, Seeds);
        Assert.InRange(straying, Seeds / 10, Seeds);
    }

    private static bool IsProven(string script) => DeclaredKeysProof.Holds(TestKeys.Bytes(script));

    /// <summary>Runs a script with the keys a and b, and returns whether it has used another key or listed keys.</summary>
    private static bool UsesUndeclaredKey(string script)
    {
        var invocation = TestKeys.Read("EVAL", script, "2", "a", "b", "other", "1", "more", "2");
        Assert.True(CommandTable.TryParse(invocation, out var command, out _));
        HashSet<string> used = [];
        var keys = new KeyValues { Source = Fetch };
        keys.Run(command, invocation, TestKeys.At(0));
        return !used.IsSubsetOf(["a", "b"]) || keys.Undeclared.Elsewhere is not null;

        KeyValue Fetch(ReadOnlyMemory<byte> key)
        {
            used.Add(Encoding.Latin1.GetString(key.Span));
            return KeyValue.Nothing;
        }
    }
}

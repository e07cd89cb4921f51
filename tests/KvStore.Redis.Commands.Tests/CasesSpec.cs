using System.Globalization;
using System.Text;

namespace KvStore.Redis.Commands.Tests;

/// <summary>
/// Table-driven tests of each command at time 10000. A row has the value of key <c>k</c>, the command, the reply in
/// redis-server's format, and the resulting value. <c>-</c> means absent, <c>v@90000</c> is v expiring at 90000, and <c>v#2</c>
/// is v as the second version of a strong key.
/// </summary>
public sealed class CasesSpec
{
    private const long Now = 10_000;

    private const string Cases = """
        -          | GET k                      | $-1                    | -
        v@90000    | GET k                      | $1 v                   | v@90000
        v@10000    | GET k                      | $-1                    | v@10000
        -          | STRLEN k                   | :0                     | -
        abc        | STRLEN k                   | :3                     | abc
        -          | TYPE k                     | +none                  | -
        v          | TYPE k                     | +string                | v
        -          | EXISTS k                   | :0                     | -
        v          | EXISTS k k other k         | :3                     | v
        v          | TOUCH k k other k          | :3                     | v
        v          | MGET k other               | *2 $1 v $-1            | v
        v@90000    | SET k w                    | +OK                    | w
        v@90000    | SET k w KEEPTTL            | +OK                    | w@90000
        v@10000    | SET k w KEEPTTL            | +OK                    | w
        -          | SET k w EX 5               | +OK                    | w@15000
        -          | SET k w px 5               | +OK                    | w@10005
        -          | SET k w EXAT 50            | +OK                    | w@50000
        -          | SET k w PXAT 50000         | +OK                    | w@50000
        -          | SET k w EX 1 EX 5          | +OK                    | w@15000
        v          | SET k w NX                 | $-1                    | v
        -          | SET k w NX                 | +OK                    | w
        v          | SET k w XX                 | +OK                    | w
        -          | SET k w XX                 | $-1                    | -
        v          | SET k w GET                | $1 v                   | w
        v          | SET k w NX GET             | $1 v                   | v
        -          | SET k w NX GET             | $-1                    | w
        v          | SET k w EX 0               | -ERR invalid expire time in 'set' command              | v
        v          | SET k w EX x               | -ERR value is not an integer or out of range           | v
        v          | SET k w EX                 | -ERR syntax error      | v
        v          | SET k w NX XX              | -ERR syntax error      | v
        v          | SET k w EX 1 PX 1          | -ERR syntax error      | v
        v          | SET k w PX 9223372036854775807 | -ERR invalid expire time in 'set' command          | v
        v          | SET k                      | -ERR wrong number of arguments for 'set' command       | v
        v@90000    | SETEX k 5 w                | +OK                    | w@15000
        v          | SETEX k 0 w                | -ERR invalid expire time in 'setex' command            | v
        v          | PSETEX k 5 w               | +OK                    | w@10005
        v          | SETNX k w                  | :0                     | v
        v@10000    | SETNX k w                  | :1                     | w
        v@90000    | GETSET k w                 | $1 v                   | w
        v          | GETDEL k                   | $1 v                   | -
        -          | GETDEL k                   | $-1                    | -
        v@90000    | GETEX k                    | $1 v                   | v@90000
        v@90000    | GETEX k PERSIST            | $1 v                   | v
        v          | GETEX k EX 5               | $1 v                   | v@15000
        v          | GETEX k EX 0               | -ERR invalid expire time in 'getex' command            | v
        -          | GETEX k EX 0               | $-1                    | -
        -          | GETEX k EX 5 PERSIST       | -ERR syntax error      | -
        v@90000    | APPEND k w                 | :2                     | vw@90000
        -          | APPEND k w                 | :1                     | w
        10@90000   | INCR k                     | :11                    | 11@90000
        -          | INCR k                     | :1                     | 1
        007        | INCR k                     | -ERR value is not an integer or out of range           | 007
        9223372036854775807 | INCR k            | -ERR increment or decrement would overflow             | 9223372036854775807
        -          | DECR k                     | :-1                    | -1
        10         | INCRBY k -3                | :7                     | 7
        10         | INCRBY k 1.5               | -ERR value is not an integer or out of range           | 10
        10         | DECRBY k 3                 | :7                     | 7
        10         | DECRBY k -9223372036854775808 | -ERR decrement would overflow                       | 10
        v          | DEL k k other              | :1                     | -
        -          | DEL k                      | :0                     | -
        v          | UNLINK k                   | :1                     | -
        v          | MSET k 1 other 2 k 3       | +OK                    | 3
        v          | MSET k 1 other             | -ERR wrong number of arguments for 'mset' command      | v
        v          | EXPIRE k 5                 | :1                     | v@15000
        -          | EXPIRE k 5                 | :0                     | -
        v          | EXPIRE k 0                 | :1                     | -
        v          | EXPIRE k 5 XX              | :0                     | v
        v@90000    | EXPIRE k 5 NX              | :0                     | v@90000
        v@90000    | EXPIRE k 5 GT              | :0                     | v@90000
        v          | EXPIRE k 5 GT              | :0                     | v
        v          | EXPIRE k 5 LT              | :1                     | v@15000
        v@90000    | EXPIRE k 5 xx lt           | :1                     | v@15000
        v          | EXPIRE k 5 NX GT           | -ERR NX and XX, GT or LT options at the same time are not compatible | v
        v          | EXPIRE k 5 GT LT           | -ERR GT and LT options at the same time are not compatible           | v
        v          | EXPIRE k x FOO             | -ERR Unsupported option FOO                            | v
        v          | EXPIRE k 9223372036854775807 | -ERR invalid expire time in 'expire' command         | v
        v          | PEXPIRE k 5                | :1                     | v@10005
        v          | EXPIREAT k 50              | :1                     | v@50000
        v          | PEXPIREAT k 50000          | :1                     | v@50000
        v          | PEXPIREAT k 10000          | :1                     | -
        v@90000    | PERSIST k                  | :1                     | v
        v          | PERSIST k                  | :0                     | v
        -          | TTL k                      | :-2                    | -
        v          | TTL k                      | :-1                    | v
        v@11499    | TTL k                      | :1                     | v@11499
        v@11499    | PTTL k                     | :1499                  | v@11499
        v@11500    | EXPIRETIME k               | :12                    | v@11500
        v@9223372036854775807 | EXPIRETIME k    | :9223372036854776      | v@9223372036854775807
        v@11499    | PEXPIRETIME k              | :11499                 | v@11499
        -          | MSETNX k w j x             | :1                     | w
        v          | MSETNX j x k w             | :0                     | v
        v          | RENAME k j                 | +OK                    | -
        v@9000     | RENAME k j                 | -ERR no such key       | v@9000
        v          | RENAMENX k k               | :0                     | v
        v          | COPY k j                   | :1                     | v
        v          | KV.EXEC k                  | -ERR syntax error      | v
        v#2        | KV.EXEC 1 k 2 1            | *0                     | v#2
        v#3        | KV.EXEC 1 k 2 1            | $-1                    | v#3
        v@9000     | KV.EXEC 1 k 0 1            | $-1                    | v@9000
        -          | KV.EXEC 1 k 2 0            | *0                     | -
        -          | KV.WRITEIF k ABSENT 0 w    | :1                     | w
        v          | KV.WRITEIF k ABSENT 0 w    | :0                     | v
        v@9000     | KV.WRITEIF k ABSENT 0 w    | :1                     | w
        v          | KV.WRITEIF k 0 50000 w     | :1                     | w@50000
        v          | KV.WRITEIF k 0 PX:500 w    | :10500                 | w@10500
        v          | KV.WRITEIF k 0 PX:0 w      | -ERR syntax error      | v
        v          | KV.WRITEIF k -7 0 w        | :0                     | v
        v          | KV.WRITEIF k 0 0           | :1                     | -
        v@20000    | KV.WRITEIF k LIVE:0 0 w    | :1                     | w
        v@9000     | KV.WRITEIF k LIVE:0 0 w    | :0                     | v@9000
        v@9000     | KV.WRITEIF k 0 0 w         | :1                     | w
        ab@20000   | KV.RENEWIF k a 30000       | :1                     | ab@40000
        ab@20000   | KV.RENEWIF k b 30000       | :0                     | ab@20000
        ab@20000   | KV.RENEWIF k a 5000        | :0                     | ab@20000
        ab         | KV.RENEWIF k a 30000       | :0                     | ab
        10@20000   | KV.INCREMENT k -3          | :7                     | 7@20000
        10@9000    | KV.INCREMENT k 1           | :1                     | 1
        10         | KV.INCREX k PX 5000 ENX    | *2 :11 :1              | 11
        -          | KV.INCREX k PX 5000 ENX    | *2 :1 :1               | 1@15000
        v          | KV.WRITEIF k x 0           | -ERR syntax error      | v
        v          | KV.WRITEIF k 0 -1 w        | -ERR syntax error      | v
        v#2        | KV.PUT k w VERSION 2       | *4 $5 value $1 w $7 version :3         | w#3
        -          | KV.PUT k w VERSION 0       | *4 $5 value $1 w $7 version :1         | w#1
        v#2        | KV.PUT k w VERSION 1       | -MISMATCH the key has version 2; nothing was changed, read it and decide again | v#2
        v#2 | KV.PUT k w VERSION x | -ERR VERSION must be the number from an earlier reply, or 0 for a key that was never written. Nothing was done. | v#2
        v#2        | KV.DEL k VERSION 2         | *4 $5 value $-1 $7 version :3          | -#3
        """;

    [Fact]
    public void Every_command_does_what_the_table_says()
    {
        var wrong = new List<string>();
        foreach (var line in Cases.Split('\n'))
        {
            var cells = line.Split('|', StringSplitOptions.TrimEntries);
            var keys = new TestKeys { ["k"] = Read(cells[0]) };
            var answer = Resp.Shown(keys.Ask(Now, cells[1].Split(' ')));
            // Only a strong key has a meaningful version.
            var after = Shown(keys["k"], withVersion: cells[3].Contains('#', StringComparison.Ordinal));
            if (answer != cells[2] || after != cells[3]) wrong.Add($"{cells[0]} | {cells[1]} | {answer} | {after}");
        }
        Assert.True(wrong.Count == 0, $"What came of it instead:\n  {string.Join("\n  ", wrong)}");
    }

    [Fact]
    public void Every_basic_command_has_a_case() => Assert.All(
        GeneratedCommands.Names, name => Assert.Contains($"| {name} k", Cases, StringComparison.Ordinal));

    /// <summary>Scripts, blocking and internal commands, and those that depend on the format have tests of their own.</summary>
    [Fact]
    public void Every_command_has_a_case_or_is_generated() => Assert.Equal(
        [
            "BLMOVE", "BLMPOP", "BLPOP", "BRPOP", "BRPOPLPUSH", "BZMPOP", "BZPOPMAX", "BZPOPMIN", "DUMP", "EVAL", "EVAL_RO",
            "FCALL", "FCALL_RO", "KV.AS", "KV.CONTENT", "KV.EXPECTLIST", "KV.EXPECTNEXT", "KV.EXPORT", "KV.EXPORTID",
            "KV.EXPORTNAMED", "KV.FETCH", "KV.HNEXTTTL", "KV.MARK", "KV.MEMBERS", "KV.NEXT", "KV.PATCH", "KV.PIECE", "KV.READS",
            "KV.SEQUENCE", "KV.STAGE", "KV.XLASTID", "MEMORY", "MOVE",
        ],
        CommandTable.All.Select(command => command.Name).Where(name => !Cases.Contains($"| {name} k", StringComparison.Ordinal))
            .Except(GeneratedArrayCommands.Forms.SelectMany(form => form.Split(' ')[0].Split('|')))
            .Except(GeneratedStreamCommands.Forms.SelectMany(form => form.Split(' ')[0].Split('|')))
            .Except(GeneratedTypeCommands.Forms.SelectMany(form => form.Split(' ')[0].Split('|'))));

    [Fact]
    public void A_command_that_is_not_on_the_list_is_refused() => Assert.Equal(
        "-ERR this node does not support the command VADD; nothing was done, it may run another version of KvStore\r\n",
        new TestKeys().Ask(Now, "VADD", "k", "f", "v"));

    [Fact]
    public void A_value_grows_to_the_limit_and_no_further()
    {
        var full = new string('v', TestKeys.MaxValueBytes);
        var keys = new TestKeys { ["k"] = KeyValue.Value(TestKeys.Bytes(full[1..])) };
        Assert.Equal(":1000\r\n", keys.Ask(Now, "APPEND", "k", "v"));
        Assert.Equal(
            "-ERR string exceeds maximum allowed size (proto-max-bulk-len): "
            + "the value has 1001 bytes, and the limit is 1000 (kv-store.limits.value-bytes); nothing was changed\r\n",
            keys.Ask(Now, "APPEND", "k", "v"));
        Assert.StartsWith("-ERR the value has 1001 bytes", keys.Ask(Now, "SET", "k", full + "v"), StringComparison.Ordinal);
        Assert.Equal(":1000\r\n", keys.Ask(Now, "STRLEN", "k"));
    }

    private static KeyValue Read(string shown)
    {
        var parts = shown.Split('@', '#');
        var number = parts.Length > 1 ? long.Parse(parts[1], CultureInfo.InvariantCulture) : 0;
        var held = parts[0] == "-" ? KeyValue.Nothing : KeyValue.Value(TestKeys.Bytes(parts[0]));
        return shown.Contains('#', StringComparison.Ordinal)
            ? held with { Version = (ulong)number }
            : held with { ExpiresAt = number };
    }

    private static string Shown(KeyValue held, bool withVersion)
    {
        var value = held.Exists ? Encoding.Latin1.GetString(held.Bytes.Span) : "-";
        return withVersion ? $"{value}#{held.Version}" : held.ExpiresAt == 0 ? value : $"{value}@{held.ExpiresAt}";
    }
}

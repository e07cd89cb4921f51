namespace KvStore.Redis.Commands.Tests;

/// <summary>
/// Generates valid and invalid Redis commands. Every expiry is either in the past or years ahead, so a test's duration does not
/// matter.
/// <para>Invariant: a seed always yields the same commands.</para>
/// </summary>
internal sealed class GeneratedCommands(Random random)
{
    public static readonly string[] Keys = ["a", "b", "c"];

    /// <summary>The basic commands on strings, keys and expiries. <see cref="Objects.GeneratedTypeCommands"/> has more.</summary>
    public static readonly string[] Names =
    [
        "APPEND", "COPY", "DECR", "DECRBY", "DEL", "EXISTS", "EXPIRE", "EXPIREAT", "EXPIRETIME", "GET", "GETDEL", "GETEX",
        "GETSET", "INCR", "INCRBY", "MGET", "MSET", "MSETNX", "PERSIST", "PEXPIRE", "PEXPIREAT", "PEXPIRETIME", "PSETEX", "PTTL",
        "RENAME", "RENAMENX", "SET", "SETEX", "SETNX", "STRLEN", "TOUCH", "TTL", "TYPE", "UNLINK",
    ];

    private static readonly string[] Numbers =
    [
        "0", "1", "-1", "7", "-20", "9223372036854775807", "9223372036854775800", "-9223372036854775808", "9223372036854775808",
        "007", "+1", "-0", "1.5", " 1", "1 ", "", "abc",
    ];

    /// <summary>Times more than a year ahead, in seconds and in milliseconds, and times that cannot be represented.</summary>
    private static readonly string[] Ahead =
        ["100000000000", "200000000000", "9223372036854775", "9223370000000000000", "9223372036854775807"];

    private static readonly string[] Over = ["0", "-1", "-9223372036854775808", "-9223372036854775"];

    private static readonly string[] SetWords =
        ["NX", "XX", "GET", "KEEPTTL", "EX", "PX", "EXAT", "PXAT", "nx", "Get", "PERSIST", "nx\0more", "", "FOO"];

    private static readonly string[] ExpireWords =
        ["NX", "XX", "GT", "LT", "gt", "xx\0more", "FOO", "FOO\r\n", "a\nb", "Foo\0bar"];

    public string[] Next()
    {
        var name = Pick(Names);
        string[] command = [name, .. ArgumentsOf(name)];
        // Occasionally add or remove an argument. An error may quote it, and errors are text here.
        return random.Next(40) switch
        {
            0 when command.Length > 1 => command[..^1],
            1 => [.. command, Number()],
            _ => command,
        };
    }

    /// <summary>Returns a random state of a key at time 1000. Some states have expired.</summary>
    public KeyValue Found() => random.Next(4) switch
    {
        0 => KeyValue.Nothing with { Version = (ulong)random.Next(3) },
        1 => KeyValue.Value(TestKeys.Bytes(Number()), random.Next(3) * 1000),
        _ => KeyValue.Value(TestKeys.Bytes(Value()), random.Next(3) * 1000) with { Version = (ulong)random.Next(3) },
    };

    private IEnumerable<string> ArgumentsOf(string name) => name switch
    {
        "SET" => [Key(), Value(), .. Some(3, () => Option(SetWords))],
        "SETEX" or "PSETEX" => [Key(), Time(), Value()],
        "SETNX" or "GETSET" or "APPEND" => [Key(), Value()],
        "INCRBY" or "DECRBY" => [Key(), Number()],
        "GETEX" => [Key(), .. Some(2, () => Option(["EX", "PX", "EXAT", "PXAT", "PERSIST", "persist", "KEEPTTL", "FOO"]))],
        "EXPIRE" or "PEXPIRE" or "EXPIREAT" or "PEXPIREAT" =>
            [Key(), random.Next(4) == 0 ? Pick(Over) : Time(), .. Some(3, () => [Pick(ExpireWords)])],
        "DEL" or "UNLINK" or "EXISTS" or "MGET" => [Key(), .. Some(3, () => [Key()])],
        "RENAME" or "RENAMENX" => [Key(), Key()],
        "COPY" => [Key(), Key(), .. Some(2, () => Pick(["REPLACE", "replace", "DB 0", "DB 99", "DB x", "FOO"]).Split(' '))],
        "MSET" or "MSETNX" => [Key(), Value(), .. Some(2, () => [Key(), Value()])],
        _ => [Key()],
    };

    /// <summary>Returns an option word. A time unit is usually followed by its number.</summary>
    private IEnumerable<string> Option(string[] words)
    {
        var word = Pick(words);
        return word is "EX" or "PX" or "EXAT" or "PXAT" && random.Next(10) > 0 ? [word, Time()] : [word];
    }

    private IEnumerable<string> Some(int most, Func<IEnumerable<string>> make)
    {
        for (var left = Math.Max(0, random.Next(-1, most + 1)); left > 0; left--)
            foreach (var argument in make()) yield return argument;
    }

    /// <summary>Returns an expiry argument, which is occasionally invalid.</summary>
    private string Time() => random.Next(12) switch { 0 => Pick(["0", "-1", "abc", "", "1.5", "007"]), _ => Pick(Ahead) };

    private string Number() => random.Next(3) == 0 ? Pick(Numbers) : $"{random.Next(-30, 30)}";

    private string Value() => random.Next(3) == 0 ? new string((char)random.Next(256), random.Next(9)) : Number();

    private string Key() => Pick(Keys);

    private string Pick(string[] from) => from[random.Next(from.Length)];
}

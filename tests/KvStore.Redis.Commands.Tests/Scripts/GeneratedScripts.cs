namespace KvStore.Redis.Commands.Tests.Scripts;

/// <summary>
/// Generates scripts that use commands, arithmetic, strings, patterns and the libraries; some of them fail. A seed always yields
/// the same script.
/// </summary>
internal sealed class GeneratedScripts(Random random)
{
    public string Next() =>
        $"local n, s, seen = 3, 'abc', {{}}\n{Some(4, () => Statement(2) + Pick(" ", "\n", ";"))}return {{seen, "
        + $"tostring(n), s, {Result()}}}";

    private string Statement(int depth) => random.Next(depth == 0 ? 4 : 6) switch
    {
        0 => $"n = {Number(2)}",
        1 => $"s = {Text(2)}",
        2 => $"table.insert(seen, {Call()})",
        3 => $"redis.call('set', KEYS[{random.Next(1, 4)}], {Pick(Number(2), Text(2))})",
        4 =>
            $"if {Pick($"{Number(1)} < {Number(1)}", $"{Text(1)} ~= {Text(1)}")} then {Statement(depth - 1)} else "
            + $"{Statement(depth - 1)} end",
        _ => $"for i = 1, 2 do s = s..i {Statement(depth - 1)} end",
    };

    /// <summary>Avoids commands that return or compare times, because the clocks differ, and keys that are not in KEYS.</summary>
    private string Call()
    {
        var command = new GeneratedCommands(random).Next();
        if (command[0].Contains("TTL", StringComparison.Ordinal) || command[0].Contains("EXPIRE", StringComparison.Ordinal))
            return Call();
        var sent = TestKeys.Read(command);
        if (CommandTable.TryParse(sent, out var parsed, out _)
            && parsed.KeysIn(sent).Any(key => key.Span is not [>= (byte)'a' and <= (byte)'c']))
            return Call();
        var words = command.Select(word => $"'{string.Concat(word.Select(c => $"\\{(int)c:000}"))}'");
        return $"redis.{Pick("call", "pcall", "pcall")}({string.Join(", ", words)})";
    }

    private string Result() => random.Next(11) switch
    {
        0 => $"string.{Pick("find", "match")}({Text(1)}, {Pattern()}, {Small()})",
        1 => $"string.gsub({Text(1)}, {Pattern()}, {Pick("'-'", "'<%0>'", "'%1%%'", "'%2'", "7", "string.len", "{a = 1}")})",
        2 =>
            $"(function() local all = {{}} for a, b in string.gmatch({Text(1)}, {Pattern()}) do all[#all + 1] = {{a, "
            + "b} end return all end)()",
        3 => $"cjson.encode(cjson.decode(cjson.encode({Value(3)})))",
        4 => "cjson.decode([=["
            + Some(7, () => Pick("[", "[", "]", "{", "}", ",", ":", "\"a\"", "\"", "\\", "1", "-2.5e1", " ", "true", "null", "?"))
            + "]=])",
        5 => $"cmsgpack.pack({Value(3)}), cmsgpack.unpack(cmsgpack.pack({Value(2)}, {Value(1)}))",
        6 =>
            $"struct.pack('{Field()}{Field()}', {Literal()}, {Literal()}), struct.unpack('{Field()}{Field()}', "
            + "('\\200a\\1'):rep(9))",
        7 => Call(),
        8 => $"string.byte({Text(2)}, {Small()}, {Small()})",
        _ => Value(3),
    };

    /// <summary>Tables have at most one named field, because the order of several differs from Redis's.</summary>
    private string Value(int depth) => random.Next(depth == 0 ? 3 : 5) switch
    {
        0 => Number(depth),
        1 => Text(depth),
        2 => Pick("true", "false", "{}", Literal()),
        3 => $"{{{Some(4, () => Value(depth - 1) + ",")}}}",
        _ => $"{{name = {Value(depth - 1)}}}",
    };

    private string Number(int depth) => random.Next(depth == 0 ? 2 : 9) switch
    {
        0 => Literal(),
        // Avoid the constant 0: Lua 5.1 shares one constant between it and a folded -0, and then prints "-0" for both.
        1 => Pick("n", "#s", "tonumber(ARGV[1])", "(ARGV[1] + 1)", $"tonumber('{Small()}')"),
        2 or 3 => $"{Number(depth - 1)} {Pick("+", "-", "*")} {Number(depth - 1)}",
        4 => $"{Number(depth - 1)} {Pick("/", "%")} {Pick("2", "7", "-3", "10^3")}",
        5 => $"math.{Pick("floor", "ceil", "abs")}({Number(depth - 1)})",
        6 => $"math.{Pick("min", "max")}({Number(depth - 1)}, {Number(depth - 1)})",
        7 => $"bit.{Pick("band", "bor", "bxor", "lshift", "rshift", "arshift", "rol", "ror")}({Number(depth - 1)}, {Literal()})",
        _ => $"bit.{Pick("tobit", "bnot", "bswap")}({Number(depth - 1)})",
    };

    private string Text(int depth) => random.Next(depth == 0 ? 2 : 9) switch
    {
        0 => Pick("s", "KEYS[2]", "ARGV[2]", "[[a..b]]"),
        1 => $"'{Some(10, () => Pick("a", "a", "b", "B", "1", " ", "(", ")", ".", "\\n", "\\0", "\\233", "\""))}'",
        2 => $"{Text(depth - 1)} .. {Number(depth - 1)}",
        3 => $"{Number(depth - 1)} .. {Text(depth - 1)}",
        4 => $"({Text(depth - 1)}):{Pick("upper()", "lower()", "reverse()", "rep(2)", $"sub({Small()}, {Small()})")}",
        5 => $"string.format('%{Pick("", "-8", "08", "+", ".3")}{Pick("d", "f", "g", "e", "s")}', {Number(depth - 1)})",
        6 => $"table.concat({{{Number(depth - 1)}, {Text(depth - 1)}}}, ':')",
        7 => $"bit.tohex({Number(depth - 1)}, {Small()})",
        _ => $"tostring({Number(depth - 1)})",
    };

    private string Pattern() => $"'{Pick("", "", "^")}{Some(4, PatternItem)}{Pick("", "", "$")}'";

    private string PatternItem() => random.Next(8) switch
    {
        0 => $"({PatternItem()})",
        1 => Pick("()", "%b()", "%f[%w]", "%1", "(", ")", "[", "%"),
        _ => Pick("a", ".", "%a", "%d", "%S", "%p", "%u", "%z", "[a-b1]", "[^%s.]", "[]a-]", "%.") + Pick("", "*", "+", "-", "?"),
    };

    private string Field() => Pick("", ">", "<", "!4") + Pick("b", "B", "h", "H", "i", "I", "i3", "l", "L", "d", "f");

    private string Literal() => Pick(
        "1", "10", "255", "-33", "-129", "65536", "0.5", "-2.75", "0.1", "1e3", "0x7fffffff", "-4294967297", "1700000000123");

    private string Small() => $"{random.Next(-4, 7)}";

    private string Some(int most, Func<string> make) =>
        string.Concat(Enumerable.Range(0, random.Next(most + 1)).Select(_ => make()));

    private string Pick(params string[] from) => from[random.Next(from.Length)];
}

namespace KvStore.Redis.Commands.Tests.Scripts;

/// <summary>
/// Generates scripts that mostly use their declared keys, and now and then reach another key in some indirect way. A seed always
/// yields the same script.
/// </summary>
internal sealed class GeneratedKeyUses(Random random)
{
    private static readonly CommandTableEntry[] Commands =
        [.. CommandTable.All.Where(command => !command.Has(CommandFlags.Internal))];

    public string Next()
    {
        var script = $"local k, j, x, t = KEYS[1], KEYS[2], 'other', {{}} ; {Block(2)} {Call()}";
        return string.Concat(script.Split(' ').Select(word => word + Blank()));
    }

    private string Block(int depth) => string.Join(" ; ", Enumerable.Range(0, random.Next(1, 3)).Select(_ => Statement(depth)));

    private string Statement(int depth) => random.Next(depth == 0 ? 5 : 10) switch
    {
        0 or 1 => Call(),
        2 => $"local {Name()} = {Key()}",
        3 => $"local {Name()} , {Name()} = {Key()} , {Key()}",
        4 => Rarely($"{Target()} , {Target()} = {Value()} , {Value()}", Trick()),
        5 => $"for {Rarely("_", Name())} , {Name()} in {Pick("ipairs", "pairs")} ( {Rarely("KEYS", "ARGV")} ) do "
            + $"{Block(depth - 1)} end",
        6 => $"for {Rarely("i", Name())} = 1 , # KEYS do {Block(depth - 1)} end",
        7 => $"local function f ( {Rarely("x", Name())} , ... ) {Block(depth - 1)} end f ( 'other' , 1 , 'more' , 2 )",
        8 => $"if {Key()} {Pick("==", "~=", "<=")} {Key()} then {Block(depth - 1)} else {Block(depth - 1)} end",
        _ => $"do {Block(depth - 1)} end",
    };

    private string Call() => $"redis . pcall ( {Rarely(CommonCall(), AnyCall())} )";

    private string CommonCall() => Pick(
        $"'GET' , {Key()}", $"'set' , {Key()} , {Value()}", $"'DEL' , {Key()} , {Key()}", $"'RPUSH' , {Key()} , {Value()}",
        $"'MSET' , {Key()} , {Value()}", $"'MSET' , {Key()} , {Value()} , {Key()} , {Value()}", $"'COPY' , {Key()} , {Key()}",
        $"'BLPOP' , {Key()} , {Value()}", $"'SORT' , {Key()} , 'ALPHA' {Rarely("", ", 'GET' , '*'")}", "'TIME'");

    private string AnyCall()
    {
        var command = Commands[random.Next(Commands.Length)];
        var count = Math.Abs(command.Arity) - 1 + (command.Arity < 0 ? random.Next(3) : 0);
        var arguments = Enumerable.Range(0, count).Select(_ => Pick(Key(), Key(), "1", Value()));
        return string.Join(" , ", arguments.Prepend($"'{command.Name}'"));
    }

    private string Key() => Rarely(
        Pick("KEYS [ 1 ]", "KEYS [ # KEYS ]", "k", "j", "unpack ( KEYS )"),
        Pick(Value(), "KEYS [ 1 ] .. 'x'", "k and x", "KEYS [ 3 ] or x", "KEYS [ 1 ] : upper ( )"));

    private string Value() => Pick("1", "x", "'other'", "ARGV [ 1 ]", "unpack ( ARGV , 2 )", "...", "k", "KEYS [ 2 ]", "7 % 4");

    private string Name() => Pick("k", "j", "x");

    private string Target() => Rarely(Pick("x", "t . y", "t [ k ]", "( t ) . y"), Pick("k", "j", "KEYS [ 1 ]"));

    private string Trick() => Pick(
        "table . insert ( KEYS , 1 , x )", "local KEYS = ARGV", "local c = redis . pcall c ( 'GET' , x )",
        "_G [ 'KEYS' ] [ 1 ] = x", "local unpack = function ( ) return x end", "redis . pcall ( 'KEYS' , k )",
        "local ipairs = function ( ) return next , ARGV end", "select ( 2 , pairs ( KEYS ) ) [ 1 ] = x");

    private string Blank() => Rarely(" ", Pick("\n", " --'\n", " --[=[ ]] k = x ]=]"));

    private string Rarely(string usual, string rare) => random.Next(8) == 0 ? rare : usual;

    private string Pick(params string[] from) => from[random.Next(from.Length)];
}

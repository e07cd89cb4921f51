using KvStore.Redis.Commands.Scripts.Lua;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>
/// Proves from a script's tokens that it uses only keys in KEYS, whatever its arguments and the stored values are. It accepts a
/// few forms and rejects all others. Pure, and linear in the length of the script. One instance serves one check.
/// <para>Invariants of a proven script: (1) it runs commands only by <c>redis.call('NAME', ...)</c> or <c>redis.pcall</c>;
/// (2) it neither changes KEYS nor lets other code have that table; (3) each key argument is an element of KEYS, or a name to
/// which nothing else is assigned anywhere in the script, so that scopes do not matter.</para>
/// </summary>
internal sealed class DeclaredKeysProof
{
    private readonly string[] _tokens;

    /// <summary>For each token, the position after it. For an opening bracket, the position after the closing one.</summary>
    private readonly int[] _ends;

    /// <summary>For each token, whether it may continue a list of variables up to its "=" or "in".</summary>
    private readonly bool[] _leadsToValues;

    private readonly HashSet<string> _holdKeys = [];

    /// <summary>The names that may get a value other than a key. A method has the parameter "self" without naming it.</summary>
    private readonly HashSet<string> _holdOthers = ["self"];

    private DeclaredKeysProof(string[] tokens)
    {
        _tokens = tokens;
        _ends = new int[tokens.Length];
        _leadsToValues = new bool[tokens.Length + 2];
        MatchBrackets();
        FindAssignments();
        ClassifyVariables();
    }

    /// <summary>Returns whether the proof succeeds. The result is meaningless for a script that does not compile.</summary>
    public static bool Holds(ReadOnlyMemory<byte> script)
    {
        if (ScriptSource.Read(script, isLibrary: false, out var source) is not null) return false;
        var proof = new DeclaredKeysProof(Lua51Rewriter.CodeOf(source.Body));
        return Enumerable.Range(0, proof._tokens.Length).All(proof.IsHarmless);
    }

    private static bool IsName(string token) => token is [var first, ..] && (char.IsAsciiLetter(first) || first == '_');

    private void MatchBrackets()
    {
        var open = new Stack<int>();
        for (var at = 0; at < _tokens.Length; at++)
        {
            _ends[at] = at + 1;
            if (_tokens[at] is "(" or "[" or "{") open.Push(at);
            else if (_tokens[at] is ")" or "]" or "}" && open.TryPop(out var opening)) _ends[opening] = at + 1;
        }
    }

    /// <summary>Other targets may stand between a variable and its "=", as in <c>key, f(x).y = 1, 2</c>.</summary>
    private void FindAssignments()
    {
        for (var at = _tokens.Length - 1; at >= 0; at--)
        {
            _leadsToValues[at] = _tokens[at] switch
            {
                "in" => true,
                "=" => At(at + 1) != "=",
                "," when At(at + 1) == "(" => _leadsToValues[at + 1],
                "," or "." or ":" => _leadsToValues[at + 2],
                "<" => At(at + 2) == ">" && _leadsToValues[at + 3], // An attribute, such as <const>.
                ['(' or '[' or '{' or '"' or '\'', ..] => _leadsToValues[_ends[at]],
                _ => false,
            };
        }
    }

    private void ClassifyVariables()
    {
        HashSet<int> getKeys = [];
        var isInFunctionHeader = false;
        for (var at = 0; at < _tokens.Length; at++)
        {
            var token = _tokens[at];
            var isLoopOverKeys = token == "for" && At(at + 2) == "," && IsIteratedKeys(at + 7);
            if (isLoopOverKeys) getKeys.Add(at + 3);
            if (token == "local") getKeys.UnionWith(LocalsWithKeys(at + 1));
            if (token is "function" or ")") isInFunctionHeader = token == "function";

            if (getKeys.Contains(at)) _holdKeys.Add(token);
            else if (isInFunctionHeader || EndsTarget(at + 1)) _holdOthers.Add(token);
        }
    }

    /// <summary>Returns the positions of the leading names of <c>local a, b, c = KEYS[1], KEYS[2], 0</c> that get keys.</summary>
    private IEnumerable<int> LocalsWithKeys(int first)
    {
        var separator = first + 1;
        while (At(separator) == ",") separator += 2;
        if (At(separator) != "=") yield break;
        for (var name = first; At(name - 1) != "=" && IsElementOfKeys(separator + 1); name += 2)
        {
            separator = _ends[separator + 2];
            var next = At(separator);
            var endsValue = next is "," or ";" or "" || (IsName(next) && next is not ("and" or "or"));
            if (endsValue) yield return name;
            if (next != ",") yield break;
        }
    }

    private bool IsHarmless(int at) => _tokens[at] switch
    {
        "redis" => At(at + 1) == "." && (At(at + 2) is not ("call" or "pcall") || IsCallOnDeclaredKeys(at + 3)),
        "KEYS" => OnlyReadsKeys(at),

        // These could reach redis.call or KEYS under another name. The sandbox has only the first of them so far.
        "loadstring" or "load" or "getfenv" or "setfenv" or "server" => false,

        // So could _G and _ENV. _VERSION is a string that no assignment shows, and Lua51Rewriter adds calls of _KV_ names.
        ['_', >= 'A' and <= 'Z', ..] => false,
        _ => true,
    };

    private bool OnlyReadsKeys(int at)
    {
        if (IsElementOfKeys(at)) return !EndsTarget(_ends[at + 1]);

        // "^" binds more tightly than "#", and would pass the table to a metamethod.
        var isCounted = At(at - 1) == "#" && At(at + 1) != "^";
        return isCounted || IsIteratedKeys(at) || IsUnpackedKeys(at);
    }

    private bool IsCallOnDeclaredKeys(int open)
    {
        if (At(open) != "(" || ArgumentsOf(open) is not [var first, .. var arguments]) return false;
        var name = LiteralOf(first);
        if (name is "TIME" or "PING" or "ECHO" or "PUBLISH" or "SPUBLISH") return true;
        if (name is "SORT" or "SORT_RO") return IsPlainSort(arguments);
        if (CommandTable.Find(name) is not { HasMovableKeys: false, Keys: { First: > 0 } keys } command) return false;
        if (command.Has(CommandFlags.UsesColocatedKeys)) return false;

        // Lua keeps all results of a call only in the last argument. The further ones could land in key positions.
        var takesFurtherKeys = keys.Last < 0 || keys.Last > arguments.Count;
        var mayAddOthers = arguments is [.., var last] && !IsOneValue(last) && !IsKey(last);
        if (takesFurtherKeys && mayAddOthers) return false;
        return arguments.Where((_, index) => keys.IsKey(index + 1, arguments.Count)).All(IsKey);
    }

    /// <summary>Returns null if an argument defines a function, whose commas could be mistaken for those of the call.</summary>
    private List<Argument>? ArgumentsOf(int open)
    {
        List<Argument> arguments = [];
        var start = open + 1;
        for (var at = start; at < _ends[open]; at = _ends[at])
        {
            if (_tokens[at] == "function") return null;
            if (_tokens[at] is not ("," or ")")) continue;
            arguments.Add(new Argument(start, at));
            start = at + 1;
        }
        return arguments;
    }

    private bool IsKey(Argument argument)
    {
        var (start, end) = argument;
        if (argument.IsOneToken) return _holdKeys.Contains(At(start)) && !_holdOthers.Contains(At(start));
        return (IsElementOfKeys(start) || IsUnpackedKeys(start + 2)) && _ends[start + 1] == end;
    }

    private bool IsOneValue(Argument argument) => argument.IsOneToken ? At(argument.Start) != "..." : At(argument.End - 1) == "]";

    /// <summary>Any value that is not a literal could be BY, GET or STORE, even a further element of KEYS.</summary>
    private bool IsPlainSort(List<Argument> arguments) =>
        arguments is [var key, .. var options] && IsKey(key) && IsOneValue(key)
        && options.TrueForAll(option => IsNumber(option) || LiteralOf(option) is "ALPHA" or "ASC" or "DESC" or "LIMIT");

    private bool IsNumber(Argument argument) => argument.IsOneToken && char.IsAsciiDigit(At(argument.Start)[0]);

    /// <summary>Returns a quoted string in upper case, or else "". Escapes stay, so a string with one matches no name.</summary>
    private string LiteralOf(Argument argument) =>
        argument.IsOneToken && At(argument.Start) is ['"' or '\'', .. var text, _] ? text.ToUpperInvariant() : "";

    private bool IsElementOfKeys(int at) => At(at) == "KEYS" && At(at + 1) == "[";

    /// <summary>Outside the header of a loop, the script could keep the table, which these functions return.</summary>
    private bool IsIteratedKeys(int at) =>
        (IsKeysPassedTo("ipairs", at) || IsKeysPassedTo("pairs", at)) && At(at - 3) == "in" && At(at + 1) == ")"
        && At(at + 2) == "do";

    private bool IsUnpackedKeys(int at) => IsKeysPassedTo("unpack", at) && At(at + 1) is ")" or ",";

    private bool IsKeysPassedTo(string function, int at)
    {
        var isBuiltIn = At(at - 3) is not ("." or ":") && !_holdOthers.Contains(function);
        return isBuiltIn && At(at - 2) == function && At(at - 1) == "(" && At(at) == "KEYS";
    }

    /// <summary>Whether the variable or field that ends before this position may be the target of an assignment.</summary>
    private bool EndsTarget(int at) => At(at) is "," or "=" or "in" or "<" && _leadsToValues[at];

    private string At(int at) => at >= 0 && at < _tokens.Length ? _tokens[at] : "";

    private readonly record struct Argument(int Start, int End)
    {
        public bool IsOneToken => End == Start + 1;
    }
}

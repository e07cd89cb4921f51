using System.Text;
using System.Text.RegularExpressions;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// Adapts Redis's Lua 5.1 scripts to the Lua 5.4 library. Rewrites a script token by token, preserving line numbers, so that
/// every number is a float, ".." writes 3 instead of 3.0, "%" rounds as in 5.1, and an unknown escape yields its letter. See also
/// <see cref="NumericLoops"/>.
/// </summary>
internal static partial class Lua51Rewriter
{
    /// <summary>A compiled script is reused, so an assignment to _ENV must not outlive the call.</summary>
    private const string Prologue = "local _ENV=_ENV;";

    /// <summary>
    /// Before "return" it prevents a tail call, after which an error of "return redis.call()" could not name its line.
    /// </summary>
    private const string KeepFrame = "local _KV_FRAME<close>;";

    /// <summary>Pushes the compiled function, or returns the error. Accepts only text, never bytecode.</summary>
    public static string? Compile(nint lua, ReadOnlySpan<byte> source, string name)
    {
        var tokens = Token().Matches(Encoding.Latin1.GetString(source));
        // Compile time is quadratic in the length of a chain of these.
        if (tokens.Count(token => token.ValueSpan is "and" or "or" or "elseif" or "break" or "goto" or "::" or "%")
            > ScriptLimits.Branches)
            return $"it has more than {ScriptLimits.Branches} of and, or, elseif, break and %; nothing was done, split it";
        // Compile the original first, so that an error quotes the author's text.
        if (Load(lua, string.Concat(tokens.Select(token => WithKnownEscapes(token.Value))), name) is { } wrong) return wrong;
        LuaApi.Pop(lua);
        // Both additions take one of a function's 200 local variables. A script that needs them all goes without KeepFrame.
        var prologue = tokens.Any(token => token.ValueSpan is "_ENV") ? Prologue : "";
        var problem = Load(lua, prologue + Rewrite(tokens, KeepFrame), name);
        return problem?.Contains("too many local variables", StringComparison.Ordinal) == true
            ? Load(lua, prologue + Rewrite(tokens, ""), name)
            : problem;
    }

    /// <summary>Returns a script's tokens without blanks and comments. An operator such as "==" is two tokens.</summary>
    public static string[] CodeOf(ReadOnlySpan<byte> source)
    {
        var tokens = Token().Matches(Encoding.Latin1.GetString(source));
        return [.. tokens.Where(token => !token.Groups["blank"].Success).Select(token => token.Value)];
    }

    private static string? Load(nint lua, string source, string name)
    {
        if (LuaApi.Load(lua, Encoding.Latin1.GetBytes(source), source.Length, name, "t") == 0) return null;
        var wrong = Encoding.UTF8.GetString(LuaApi.BytesAt(lua, -1));
        LuaApi.Pop(lua);
        return wrong.Replace("<eof>", "'<eof>'", StringComparison.Ordinal)
            .Replace("<name>", "'<name>'", StringComparison.Ordinal);
    }

    private static string Rewrite(MatchCollection tokens, string beforeReturn)
    {
        var written = new string[tokens.Count];
        var outer = new Stack<Operand>();
        var open = new Operand();
        var last = -1;
        var isAfterValue = false;
        for (var i = 0; i < tokens.Count; i++)
        {
            var token = written[i] = tokens[i].Value;
            if (tokens[i].Groups["blank"].Success) continue;
            var isName = tokens[i].Groups["name"].Success;
            var isNumber = tokens[i].Groups["number"].Success;
            var isString = tokens[i].Groups["string"].Success;
            var closes = token is ")" or "]" or "}";
            var separates = Separates(token);
            var adds = isAfterValue && token is "+" or "-";
            written[i] = isNumber ? AsFloat(token) : token == "return" ? beforeReturn + token : WithKnownEscapes(token);
            open.IsJoined |= token == "..";
            // A name right after a value begins the next statement.
            if (closes || separates || isName && isAfterValue) EndOperand();
            else if (adds || token is "*" or "/" or "%") EndRemainder();

            if (token == "..") open.IsJoined = true;
            else if (closes && outer.Count > 0) open = outer.Pop();
            else if (adds) open.Product = null;
            else if (token == "%" && open.Product is { } from)
            {
                written[from] = " _KV_MOD(" + written[from];
                written[i] = ",";
                open.IsRemainder = true;
            }
            else if (!separates)
            {
                open.First ??= i;
                open.Product ??= i;
            }

            if (token is "(" or "[" or "{")
            {
                outer.Push(open);
                open = default;
            }
            last = i;
            isAfterValue = closes || isNumber || isString || token == "..." || isName && !separates && token != "not";
        }
        EndOperand();
        NumericLoops.Rewrite(tokens, written);
        return string.Concat(written);

        void EndRemainder()
        {
            if (open.IsRemainder) written[last] += ")";
            open.IsRemainder = false;
        }

        void EndOperand()
        {
            EndRemainder();
            if (open is { IsJoined: true, First: { } first } && (first != last || !tokens[first].Groups["string"].Success))
            {
                written[first] = " _KV_TEXT(" + written[first];
                written[last] += ")";
            }
            open = default;
        }
    }

    /// <summary>The additive expression being parsed at one bracket depth.</summary>
    /// <param name="First">Its first token.</param>
    /// <param name="IsJoined">Whether it is an operand of "..".</param>
    /// <param name="Product">The first token of its last term.</param>
    /// <param name="IsRemainder">Whether the right operand of a "%" is being parsed.</param>
    private record struct Operand(int? First, bool IsJoined, int? Product, bool IsRemainder);

    /// <summary>Whether the token can't be a part of an operand of "..", outside brackets.</summary>
    private static bool Separates(string token) =>
        token is ".." or "," or ";" or "=" or "<" or ">" or "~" or "::" or "and" or "or" or "break" or "do" or "else" or "elseif"
            or "end" or "for" or "function" or "if" or "in" or "local" or "repeat" or "return" or "then" or "until" or "while";

    private static string AsFloat(string number) =>
        number.AsSpan().ContainsAny(number.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? ".pP" : ".eE")
            ? number
            : number + ".0";

    private static string WithKnownEscapes(string token) => token[0] is '"' or '\'' ? Escape().Replace(token, "$1$2") : token;

    [GeneratedRegex("""(\\[abfnrtv0-9\\"'\r\n])|\\(.)""")]
    private static partial Regex Escape();

    /// <summary>Matches one token. An unclosed string or comment extends to the end, so that no input is scanned twice.</summary>
    [GeneratedRegex(
        """
        (?<blank> [\x20\t-\r]+ | --\[(?<level>=*)\[ .*? (\]\k<level>\]|\z) | --[^\r\n]* )
        | (?<name> [A-Za-z_][A-Za-z0-9_]* )
        | (?<number> \.?[0-9][0-9.]* ([eE][+-]?)? [A-Za-z0-9_]* )
        | (?<string> "(?>[^"\\]+|\\.)*"? | '(?>[^'\\]+|\\.)*'? | \[(?<level>=*)\[ .*? (\]\k<level>\]|\z) )
        | \.{1,3} | :: | .
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Token();
}

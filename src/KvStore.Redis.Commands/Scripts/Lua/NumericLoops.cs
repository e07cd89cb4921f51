using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// Lua 5.1 accepts a numeric "for" with step 0, and Lua 5.4 raises an error. A loop whose step may be 0 is therefore rewritten as
/// a generic "for" over _KV_FOR of base.lua. Loops without a step, or with a non-zero constant, keep the faster native form.
/// </summary>
internal static class NumericLoops
{
    /// <param name="tokens">A script that is known to compile.</param>
    /// <param name="written">The replacement of each token.</param>
    public static void Rewrite(MatchCollection tokens, string[] written)
    {
        var code = Enumerable.Range(0, tokens.Count).Where(i => !tokens[i].Groups["blank"].Success).ToArray();
        // A header may contain functions, and so other loops.
        var headers = new Stack<Header>();
        var depth = 0;
        for (var at = 0; at < code.Length; at++)
        {
            var token = Text(at);
            if (token == "for" && Text(at + 2) == "=") headers.Push(new Header(at + 2, depth, []));
            else if (headers.TryPeek(out var header) && header.Depth == depth)
            {
                if (token == ",") header.Commas.Add(at);
                else if (token == "do" && headers.Pop().Commas is [_, var beforeStep] && !IsNonZeroConstant(beforeStep + 1, at))
                {
                    written[code[header.Assignment]] = " in _KV_FOR(";
                    written[code[at]] = ")do";
                }
            }
            if (token is "(" or "[" or "{" or "function" or "if" or "do" or "repeat") depth++;
            else if (token is ")" or "]" or "}" or "end" or "until") depth--;
        }

        string Text(int at) => tokens[code[at]].Value;

        bool IsNonZeroConstant(int from, int end) =>
            (Text(from) == "-" ? from + 2 : from + 1) == end && tokens[code[end - 1]].Groups["number"].Success
            && double.TryParse(Text(end - 1), CultureInfo.InvariantCulture, out var step) && step != 0;
    }

    private sealed record Header(int Assignment, int Depth, List<int> Commas);
}

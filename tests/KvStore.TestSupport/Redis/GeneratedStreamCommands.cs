namespace KvStore.TestSupport.Redis;

/// <summary>
/// Generates valid and invalid commands on streams, limited to those whose effect in redis-server is deterministic.
/// <para>Invariant: a seed always yields the same commands.</para>
/// </summary>
/// <param name="random">A seeded generator.</param>
/// <param name="tag">The hash tag that groups the keys and separates them from those of other seeds.</param>
/// <param name="isLarge">Whether the streams have several pages. What <c>~</c> trims then depends on Redis's nodes.</param>
internal sealed class GeneratedStreamCommands(Random random, string tag, bool isLarge)
{
    /// <summary>
    /// Command templates. Single letters are expanded by <see cref="Word"/>. <c>a|b</c> is either, <c>a,b</c> is both, and an
    /// item prefixed with <c>?</c> occurs up to three times.
    /// </summary>
    public static readonly string[] Forms =
    [
        "XADD K n f f ?f,f", "XADD K n f f", "XADD K n f f", "XADD K ?NOMKSTREAM|MAXLEN,l|MINID,=,i|maxlen,a,l|LIMIT,c n f f",
        "XTRIM K MAXLEN,l|MINID,i|MAXLEN,a,l|MINID,a,0|MINID,a,99999 ?LIMIT,c", "XDEL K i ?i", "XLEN K",
        "XRANGE|XREVRANGE K b b ?COUNT,c", "XSETID K i|n ?ENTRIESADDED,l|MAXDELETEDID,i",
        "XREAD ?COUNT,c|COUNT,c|NOACK|BLOCK,-1|BLOCK,x STREAMS K,r|K,K,r,r",
        "XREADGROUP GROUP g m ?COUNT,c|NOACK STREAMS K,>|K,K,>,>|K,K,r,>", "XREADGROUP GROUP g m COUNT 1|2 STREAMS K >",
        "XREADGROUP GROUP g m COUNT 1|2 STREAMS K >", "XREADGROUP ?COUNT,c GROUP g m STREAMS K 0|r",
        "XGROUP CREATE K g 0|$|i ?MKSTREAM|ENTRIESREAD,c", "XGROUP SETID K g 0|$|i|b ?ENTRIESREAD,c",
        "XGROUP CREATECONSUMER,K,g,m|delconsumer,K,g,m|DESTROY,K,g|OTHER,K,g", "XACK K g i ?i", "XPENDING K g",
        "XPENDING K g ?IDLE,t b b c ?m", "XCLAIM K g m t i ?i ?FORCE|JUSTID|IDLE,500000|TIME,w|RETRYCOUNT,c|LASTID,i|IDLE,x",
        "XAUTOCLAIM K g m t b ?COUNT,c|JUSTID", "XINFO STREAM K ?FULL|FULL,COUNT,c", "XINFO GROUPS K", "XINFO GROUPS K",
        "XDELEX K ?p IDS 1,i|3,i,i,i|c,i", "XACKDEL K g ?p IDS 1,i|3,i,i,i|c,i ?p", "XADD K q MAXLEN l n f f",
        "XTRIM K MAXLEN,l,q|MINID,i,p|MAXLEN,a,l,q", "XNACK K g SILENT|FAIL|fatal|f IDS 1,i|3,i,i,i|c,i ?FORCE|RETRYCOUNT,c",
        "XNACK K g SILENT|FAIL IDS 3 i i i", "XREADGROUP GROUP g m CLAIM 300000|300000|-1|x ?NOACK STREAMS K >|>|0",
        "XCFGSET K ?IDMP-DURATION,c|IDMP-MAXSIZE,c", "XIDMPRECORD K m m 99999|x", "XADD K IDMP,m,m|IDMPAUTO,m n f f",
        "XINFO CONSUMERS K g", "TYPE,K|OBJECT,ENCODING,K|COPY,K,K,REPLACE|RENAME,K,K|GET,K|HLEN,K|SORT,K|PEXPIRETIME,K",
    ];

    private static readonly string[] OddIds =
    [
        "", "x", "1-", "-1", "1-2-3", "01-+1", " 2", "2 ", "1-*", "(1", "(", "$", "18446744073709551616", "0-0",
        "3-4503599627370497", "4-18446744073709551615",
    ];

    /// <summary>The time of the latest generated ID.</summary>
    private int _time = 1;

    /// <summary>Two streams, a string, and a key that starts absent.</summary>
    public string[] Keys { get; } = [.. "ABTN".Select(name => $"{{{tag}}}{name}")];

    public IEnumerable<string[]> Fill()
    {
        yield return ["SET", Keys[2], "text"];
        foreach (var key in Keys[..2])
        {
            for (var i = 0; i < (isLarge ? 120 : 8); i++)
                yield return ["XADD", key, $"{1 + i / (isLarge ? 30 : 2)}-*", "f", $"{i}"];
            yield return ["XGROUP", "CREATE", key, "g", "0"];
            yield return ["XREADGROUP", "GROUP", "g", "a", "COUNT", isLarge ? "70" : "3", "STREAMS", key, ">"];
        }
        yield return ["PEXPIREAT", Keys[1], "88888888888888"];
        _time = 4;
    }

    public string[] Next()
    {
        string[] command = [.. Pick(Forms).Split(' ').SelectMany(part =>
            Enumerable.Range(0, part[0] == '?' ? random.GetItems([0, 0, 0, 1, 1, 1, 2, 3], 1)[0] : 1)
                .SelectMany(_ => Pick(part.TrimStart('?').Split('|')).Split(',').Select(Word)))];
        return random.Next(command[0][0] == 'X' ? 40 : int.MaxValue) switch
        {
            0 => command[..^1],
            1 => [.. command, "more"],
            _ => command,
        };
    }

    private string Word(string form) => form switch
    {
        "K" => Keys[random.Next(12) == 0 ? random.Next(2, 4) : random.Next(2)],
        "g" => Pick(["g", "g", "g", "g", "g", "g", "gg", "", "g\0"]),
        "m" => Pick(["a", "a", "b", "ab", "", "a\0", "\u00ff"]),
        "f" => Pick(["f", "", "12", "-0", "text", "\0\u00ff"]),
        "n" => random.Next(10) == 0 ? Word("i") : $"{_time += random.Next(2)}{Pick(["-*", "-*", "-*", "-1", ""])}",
        "i" => random.Next(15) == 0 ? Pick(OddIds) : $"{random.Next(_time + 2)}{Pick(["", "-0", "-1"])}",
        "b" => Pick(["-", "+", "-", "+", Word("i"), Word("i"), $"({Word("i")}"]),
        "r" => Pick(["0", "$", "+", ">", Word("i"), Word("i")]),
        "c" => random.Next(20) == 0 ? Pick(["x", "", "200", "9223372036854775807"]) : $"{random.Next(-2, 6)}",
        "l" => random.Next(10) == 0 ? Pick(["x", "-1", "0"]) : $"{random.Next(isLarge ? 140 : 16)}",
        "p" => Pick(["KEEPREF", "DELREF", "ACKED", "acked"]),
        // With MAXLEN and ACKED, Redis stops at the end of one of its nodes.
        "q" => Word("p") is var policy && isLarge && policy is "ACKED" or "acked" ? "DELREF" : policy,
        // For a consumer with an empty name, the time 0 becomes 1 here.
        "w" => Word("c") switch { "0" => "1", var time => time },
        "a" => isLarge ? "=" : "~",
        "t" => Pick(["0", "0", "0", "-1", "300000", "x"]),
        _ => form,
    };

    private string Pick(string[] from) => from[random.Next(from.Length)];
}

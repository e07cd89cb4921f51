namespace KvStore.Core.Identity;

/// <summary>
/// Matches the glob patterns of KEYS and SCAN as Redis does: <c>*</c> matches any bytes, <c>?</c> one byte, <c>[ab] [a-z]
/// [^a]</c> a class, and <c>\</c> escapes the next byte. An unclosed class extends to the end of the pattern.
/// <para>Backtracking to the last star is fastest for usual patterns, but can take the product of the two lengths. If it takes
/// long, a bit-parallel match continues with one step for each byte and 64 items of the pattern.</para>
/// </summary>
internal static class GlobPattern
{
    /// <summary>The longest pattern that a command takes: four times the longest key.</summary>
    public const int MaxBytes = 8192;

    private const int BacktrackingStepsPerByte = 32, ItemsPerPass = 64;

    /// <summary>Returns the start of a pattern that has no special character. Every match begins with it.</summary>
    public static ReadOnlySpan<byte> LiteralStartOf(ReadOnlySpan<byte> pattern)
    {
        var special = pattern.IndexOfAny(@"*?[\"u8);
        return special < 0 ? pattern : pattern[..special];
    }

    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text)
    {
        int p = 0, t = 0, star = -1, from = 0;
        for (var steps = BacktrackingStepsPerByte * ((long)pattern.Length + text.Length); steps >= 0;)
        {
            if (p < pattern.Length && pattern[p] == '*')
            {
                star = ++p;
                from = t;
                continue;
            }
            if (t == text.Length)
            {
                while (p < pattern.Length && pattern[p] == '*') p++;
                if (p == pattern.Length) return true;
            }
            else if (p < pattern.Length && TakesOne(pattern, ref p, text[t]))
            {
                t++;
                continue;
            }
            // Backtrack: the last star consumes one more byte.
            if (star < 0 || from >= text.Length) return false;
            steps -= p - star;
            p = star;
            t = ++from;
        }
        return MatchesBitParallel(pattern[(star - 1)..], text[from..]);
    }

    /// <summary>Matches a pattern that starts with a star by the shift-and method (Baeza-Yates and Gonnet, 1992).</summary>
    private static bool MatchesBitParallel(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text)
    {
        // For each length, whether the items of the earlier passes match that much of the text.
        var matches = new bool[text.Length + 1];
        Array.Fill(matches, true);
        Span<ulong> itemsOfByte = stackalloc ulong[256];
        for (pattern = pattern.TrimStart((byte)'*'); !pattern.IsEmpty;)
        {
            var first = Array.IndexOf(matches, true);
            if (first < 0) return false;
            var (lastItem, beforeStars) = ReadItems(ref pattern, itemsOfByte);
            var matched = 0UL;
            for (var t = first; t < text.Length; t++)
            {
                var candidates = (matched << 1) | (matches[t] ? 1UL : 0);
                matches[t] = (matched & lastItem) != 0;
                matched = (candidates & itemsOfByte[text[t]]) | (matched & beforeStars);
            }
            matches[^1] = (matched & lastItem) != 0;
        }
        return matches[^1];
    }

    /// <summary>Gives each item of one pass a bit, and sets it for the bytes that the item matches.</summary>
    private static (ulong LastItem, ulong BeforeStars) ReadItems(ref ReadOnlySpan<byte> pattern, scoped Span<ulong> itemsOfByte)
    {
        itemsOfByte.Clear();
        var item = 0UL;
        var beforeStars = 0UL;
        for (var count = 0; count < ItemsPerPass && !pattern.IsEmpty; count++)
        {
            item = 1UL << count;
            var end = 0;
            for (var b = 0; b < itemsOfByte.Length; b++)
            {
                end = 0;
                if (TakesOne(pattern, ref end, (byte)b)) itemsOfByte[b] |= item;
            }
            if (pattern[end..] is [(byte)'*', ..]) beforeStars |= item;
            pattern = pattern[end..].TrimStart((byte)'*');
        }
        return (item, beforeStars);
    }

    /// <summary>Returns whether the next pattern item matches a byte, and advances past the item.</summary>
    private static bool TakesOne(ReadOnlySpan<byte> pattern, ref int p, byte b)
    {
        var at = p;
        var takes = pattern[at] switch
        {
            (byte)'?' => true,
            (byte)'[' => ClassTakes(pattern, ref at, b),
            (byte)'\\' when at + 1 < pattern.Length => pattern[++at] == b,
            var other => other == b,
        };
        p = at + 1;
        return takes;
    }

    /// <summary>Leaves <paramref name="at"/> on the closing bracket, or on the last byte where there is none.</summary>
    private static bool ClassTakes(ReadOnlySpan<byte> pattern, ref int at, byte b)
    {
        at++;
        var isNegated = at < pattern.Length && pattern[at] == '^';
        if (isNegated) at++;
        var found = false;
        for (; at < pattern.Length && pattern[at] != ']'; at++)
        {
            if (pattern[at] == '\\' && at + 1 < pattern.Length) found |= pattern[++at] == b;
            else if (at + 2 < pattern.Length && pattern[at + 1] == '-')
            {
                var low = Math.Min(pattern[at], pattern[at + 2]);
                var high = Math.Max(pattern[at], pattern[at + 2]);
                found |= b >= low && b <= high;
                at += 2;
            }
            else found |= pattern[at] == b;
        }
        if (at >= pattern.Length) at = pattern.Length - 1;
        return found != isNegated;
    }
}

namespace KvStore.Core.Identity;

/// <summary>
/// Matches the glob patterns of KEYS and SCAN as Redis does: <c>*</c> matches any bytes, <c>?</c> one byte, <c>[ab] [a-z]
/// [^a]</c> a class, and <c>\</c> escapes the next byte. An unclosed class extends to the end of the pattern.
/// <para>Invariant: the number of steps is at most the product of the two lengths, because only the last star is
/// backtracked.</para>
/// </summary>
internal static class GlobPattern
{
    /// <summary>The longest pattern that a command takes: four times the longest key.</summary>
    public const int MaxBytes = 8192;

    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text)
    {
        int p = 0, t = 0, star = -1, from = 0;
        while (true)
        {
            if (p < pattern.Length && pattern[p] == '*')
            {
                (star, from) = (++p, t);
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
            (p, t) = (star, ++from);
        }
    }

    /// <summary>Returns whether the next pattern item matches a byte, and if so advances past the item.</summary>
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
        if (takes) p = at + 1;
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
                var (low, high) = (Math.Min(pattern[at], pattern[at + 2]), Math.Max(pattern[at], pattern[at + 2]));
                found |= b >= low && b <= high;
                at += 2;
            }
            else found |= pattern[at] == b;
        }
        if (at >= pattern.Length) at = pattern.Length - 1;
        return found != isNegated;
    }
}

using System.Collections;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Strings;

/// <summary>LCS. Among subsequences of equal length, it returns the same one as redis-server.</summary>
internal static class CommonSubsequence
{
    private const int MaxPairs = 100_000_000, PairsPerStep = 4;

    public static OnObjects Parse(Arguments arguments) => drafts =>
    {
        var a = drafts.Find(arguments[0]);
        var b = drafts.Find(arguments[1]);
        if (a.Type != ObjectType.Bytes || b.Type != ObjectType.Bytes)
            throw new RefusedException("The specified keys must contain string values");
        var options = new HashSet<string>();
        var shortest = 0L;
        for (var i = 2; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (keyword == "MINMATCHLEN") shortest = arguments.Integer(++i);
            else options.Add(keyword is "LEN" or "IDX" or "WITHMATCHLEN" ? keyword : throw RefusedException.Syntax());
        }
        if (options.IsSupersetOf(["LEN", "IDX"]))
            throw new RefusedException("If you want both the length and indexes, please just use IDX.");
        var matches = Find(a.Bytes.Span, b.Bytes.Span, drafts.Work);
        var length = MemberReplies.Of(matches.Sum(match => match.Length));
        if (options.Contains("LEN")) return length;
        if (!options.Contains("IDX"))
            return new Reply.Bytes(
                Enumerable.Reverse(matches).SelectMany(match => a.Bytes.Slice(match.InA, match.Length).ToArray()).ToArray());
        var shown = MemberReplies.List(
            matches.Where(match => match.Length >= shortest).Select(match => match.Show(options.Contains("WITHMATCHLEN"))));
        return new Reply.Marked(
            ReplyMark.Pairs,
            new Reply.List([new Reply.Bytes("matches"u8.ToArray()), shown, new Reply.Bytes("len"u8.ToArray()), length]));
    };

    /// <summary>Returns the matching runs, last first.</summary>
    private static List<Match> Find(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b, WorkBudget work)
    {
        var pairs = (long)a.Length * b.Length;
        if (pairs == 0) return [];
        if (pairs > MaxPairs)
            throw new RefusedException(
                $"the product of the two lengths is {pairs}, and the limit for LCS is {MaxPairs}; nothing was done. "
                + "Use shorter strings.");
        work.Spend(pairs / PairsPerStep);
        var skipsA = Compare(a, b);
        var matches = new List<Match>();
        while (!a.IsEmpty && !b.IsEmpty)
        {
            var same = 0;
            while (same < Math.Min(a.Length, b.Length) && a[^(same + 1)] == b[^(same + 1)]) same++;
            if (same > 0) matches.Add(new Match(a.Length - same, b.Length - same, same));
            var (ofA, ofB) = same > 0 ? (same, same) : skipsA(a.Length - 1, b.Length - 1) ? (1, 0) : (0, 1);
            a = a[..^ofA];
            b = b[..^ofB];
        }
        return matches;
    }

    /// <summary>
    /// Computes one bit per pair of positions: whether dropping the last byte of a leaves a longer subsequence than dropping that
    /// of b.
    /// </summary>
    private static Func<int, int, bool> Compare(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b)
    {
        var bits = new BitArray(a.Length * b.Length);
        var lengths = new ushort[b.Length];
        for (var i = 0; i < a.Length; i++)
        {
            for (int j = 0, withoutBoth = 0, withoutB = 0; j < b.Length; j++)
            {
                int withoutA = lengths[j];
                if (withoutA > withoutB) bits[i * b.Length + j] = true;
                withoutB = lengths[j] = (ushort)(a[i] == b[j] ? withoutBoth + 1 : Math.Max(withoutA, withoutB));
                withoutBoth = withoutA;
            }
        }
        return (i, j) => bits[i * lengths.Length + j];
    }

    private readonly record struct Match(int InA, int InB, int Length)
    {
        public Reply.List Show(bool withLength) =>
            new(withLength ? [From(InA), From(InB), MemberReplies.Of(Length)] : [From(InA), From(InB)]);

        private Reply.List From(int start) => new([MemberReplies.Of(start), MemberReplies.Of(start + Length - 1)]);
    }
}

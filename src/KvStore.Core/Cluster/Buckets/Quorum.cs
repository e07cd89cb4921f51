using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>
/// The numbers of replicas that an operation needs. A write is sent to N and succeeds at W; a read succeeds at R. PR and PW of
/// those must be primaries, and DW must have the write on disk. While a partition moves, each number applies to both the old and
/// the new primaries. Only <see cref="Among"/> adjusts the numbers for a ring with fewer than N members.
/// <para>Invariant: 1 ≤ R, W ≤ N; 0 ≤ PR, PW, DW ≤ N. R + W > N makes a strict read see every acknowledged strict write.</para>
/// </summary>
public sealed record Quorum
{
    /// <summary>The maximum number of replicas of a key.</summary>
    internal const int MaxN = Ring.MaxReplicas;

    /// <summary>
    /// A sloppy quorum with N = 3, R = 2 and W = 2. The durability of a write depends on each node's sync mode.
    /// </summary>
    public static readonly Quorum Default = new() { N = 3, R = 2, W = 2 };

    private Quorum()
    {
    }

    /// <summary>The number of replicas that store the key.</summary>
    public int N { get; private init; }

    /// <summary>The number of replies that a read needs.</summary>
    public int R { get; private init; }

    /// <summary>The number of acknowledgments that a write needs.</summary>
    public int W { get; private init; }

    /// <summary>The number of a read's replies that must come from primaries.</summary>
    public int PR { get; private init; }

    /// <summary>The number of a write's acknowledgments that must come from primaries.</summary>
    public int PW { get; private init; }

    /// <summary>The number of a write's acknowledgments that must be durable.</summary>
    public int DW { get; private init; }

    /// <summary>Whether a fallback may stand in for a primary; else only primaries are asked and counted.</summary>
    public bool Sloppy { get; private init; } = true;

    /// <summary>Whether every strict read overlaps every strict write in at least one replica.</summary>
    internal bool Overlaps => R + W > N;

    internal int Majority => N / 2 + 1;

    /// <summary>The same numbers, without fallbacks.</summary>
    internal Quorum Strict => Sloppy ? this with { Sloppy = false } : this;

    /// <summary>The same numbers, with R raised to a majority.</summary>
    internal Quorum ReadingMajority => R > N / 2 ? this : this with { R = N / 2 + 1 };

    /// <summary>The quorum of a read that takes the reply of any complete primary.</summary>
    internal Quorum ReadingOne => this with { R = 1, PR = 0, Sloppy = false };

    /// <summary>The same numbers, with PW raised to a majority.</summary>
    internal Quorum WritingMajority => PW >= Majority ? this : this with { PW = Majority };

    /// <summary>
    /// Returns a quorum of primaries in which R and W are at least a majority. Beyond that, a sloppy quorum does without the
    /// unreachable primaries, because their fallbacks store no prepared part.
    /// </summary>
    internal Quorum ForPreparedPart(int reachablePrimaries)
    {
        var majority = N / 2 + 1;
        var most = Sloppy ? Math.Max(majority, reachablePrimaries) : N;
        return this with
        {
            R = Math.Clamp(R, majority, most), W = Math.Clamp(W, majority, most), DW = Math.Min(DW, most), Sloppy = false,
        };
    }

    /// <summary>
    /// Caps each number at the number of primaries, so that a ring with fewer than N members does not wait for copies that cannot
    /// exist. A dead or unreachable primary still counts as a primary.
    /// <para>Invariant: if R + W > N, the same holds for the result. A write to W of a small set also overlaps a read from R of a
    /// larger one, provided that each new primary is filled before it serves reads.</para>
    /// </summary>
    /// <param name="owners">The size of a set of primaries. While a partition moves, the old and new sets may differ.</param>
    internal Quorum Among(int owners) => owners >= N
        ? this
        : new()
        {
            N = owners, R = Math.Min(R, owners), W = Math.Min(W, owners), PR = Math.Min(PR, owners), PW = Math.Min(PW, owners),
            DW = Math.Min(DW, owners), Sloppy = Sloppy,
        };

    /// <exception cref="ArgumentException">The numbers break the invariant; the message says which.</exception>
    public static Quorum Create(int n, int r, int w, int pr = 0, int pw = 0, int dw = 0, bool sloppy = true) =>
        TryCreate(n, r, w, pr, pw, dw, sloppy, out var quorum, out var error) ? quorum : throw new ArgumentException(error);

    /// <summary>Returns the quorum that reads and writes a majority of N replicas.</summary>
    /// <exception cref="ArgumentException">N is out of range.</exception>
    public static Quorum OfMajorities(int n, bool sloppy = true) => Create(n, n / 2 + 1, n / 2 + 1, sloppy: sloppy);

    /// <summary>Checks the numbers; <paramref name="error"/> says which is wrong and what it may be.</summary>
    [SuppressMessage("Design", "CA1021", Justification = "Seven small numbers that are checked together.")]
    public static bool TryCreate(
        int n, int r, int w, int pr, int pw, int dw, bool sloppy,
        [NotNullWhen(true)] out Quorum? quorum,
        [NotNullWhen(false)] out string? error)
    {
        error = n is < 1 or > MaxN ? $"N is {n}; it may be 1 to {MaxN}."
            : OutOfRange("R", r, 1, n) ?? OutOfRange("W", w, 1, n)
            ?? OutOfRange("PR", pr, 0, n) ?? OutOfRange("PW", pw, 0, n) ?? OutOfRange("DW", dw, 0, n);
        quorum = error is null ? new Quorum { N = n, R = r, W = w, PR = pr, PW = pw, DW = dw, Sloppy = sloppy } : null;
        return quorum is not null;
    }

    /// <summary>
    /// Selects a request's quorum: the requested one if given, otherwise this one. A request may not raise N, because nothing
    /// would repair the additional copies.
    /// </summary>
    internal bool TryReplaceBy(Quorum? asked, out Quorum quorum, [NotNullWhen(false)] out string? error)
    {
        error = asked is { } other && other.N > N
            ? $"N is {other.N}, but only {N} replicas keep the key. Nothing was done."
            : null;
        quorum = asked ?? this;
        return error is null;
    }

    private static string? OutOfRange(string name, int value, int low, int n) =>
        value < low || value > n ? $"{name} is {value}; with N = {n} it may be {low} to {n}." : null;
}

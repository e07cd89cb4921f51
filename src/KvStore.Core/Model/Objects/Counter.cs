using System.Collections.Immutable;
using System.Globalization;
using KvStore.Core.Causality;

namespace KvStore.Core.Objects;

/// <summary>
/// Evaluates a counter from a state's heads and totals. Its value is the latest head plus the increments since. Increments that
/// any head has replaced are spent, and never count again. Increments on both sides of a network partition therefore add up, and
/// deleted ones stay deleted.
/// </summary>
internal sealed class Counter
{
    /// <summary>The length of the lowest 128-bit number, with its sign.</summary>
    private const int MaxDigits = 40;

    private readonly SiblingSet _state;
    private readonly List<Tally>? _spent;
    private Sibling? _expirySource;

    public Counter(SiblingSet state)
    {
        _state = state;
        var overwrittenAt = HybridTimestamp.None;
        var isDeleted = true;
        foreach (var head in state.Siblings)
        {
            if (head.IsTotal) continue;
            foreach (var tally in head.Part?.Tallies ?? []) Raise(_spent ??= [], tally);
            if (head.Type == ObjectType.Bytes && (Head is null || head.Timestamp >= Head.Timestamp)) Head = head;
            if (head is { Type: ObjectType.Bytes, IsTombstone: false }) ConsiderExpiry(head);
            isDeleted &= head.IsTombstone;
            // The replica of a direct client write may have lacked earlier increments, which must not be added to its value.
            if (!head.Request.IsNone && head.Timestamp > overwrittenAt) overwrittenAt = head.Timestamp;
        }
        // A delete removes only the increments that it has seen. A count that has gone on keeps its earlier increments too.
        if (isDeleted || HasIncrementSince(overwrittenAt)) overwrittenAt = HybridTimestamp.None;
        foreach (var total in state.Siblings)
        {
            if (total.Part is not { IsTotal: true, Tallies: [var tally] }) continue;
            if (total.Timestamp < overwrittenAt) Raise(_spent ??= [], tally);
            var index = IndexOf(_spent, tally);
            var spent = index >= 0 ? _spent![index] : default;
            if (spent.Last.Counter >= tally.Last.Counter) continue;
            Added += tally.Sum - spent.Sum;
            if (Latest is null || total.Timestamp >= Latest.Timestamp) Latest = total;
            if (total.TouchedAt != HybridTimestamp.None) ConsiderExpiry(total);
        }
    }

    /// <summary>The latest head that is a string or a delete.</summary>
    public Sibling? Head { get; }

    /// <summary>The latest total that is not fully spent.</summary>
    public Sibling? Latest { get; }

    public Int128 Added { get; }

    /// <summary>
    /// The expiry that was set last. Each total repeats the one that its writer saw, so increments that outlive a concurrent
    /// delete still expire.
    /// </summary>
    public long ExpiresAt => _expirySource?.ExpiresAt ?? Head?.ExpiresAt ?? 0;

    /// <summary>The time at which that expiry was set or removed; none if the counter has never had one.</summary>
    public HybridTimestamp ExpirySetAt =>
        _expirySource is null or { ExpiresAt: 0, TouchedAt.Value: 0 } ? HybridTimestamp.None : _expirySource.ExpirySetAt;

    /// <summary>The spent tallies that a head records if it continues the count.</summary>
    public ImmutableArray<Tally> Spent => _spent is null ? [] : [.. _spent];

    /// <summary>The value; null if nothing was added since the head, or the head is not a number.</summary>
    public Int128? Value =>
        Latest is null ? null : Head is null or { IsTombstone: true } ? Added : NumberOf(Head.Value.Span) + Added;

    /// <summary>Whether <see cref="Shown"/> gives the same value and expiry once a later string is the head.</summary>
    public bool CanBecomeSibling => _state.HeadCount == 1 && Head is { } head && IsBase(head) && head.ExpiresAt == ExpiresAt;

    /// <summary>Returns all tallies, which a head records as spent if it replaces the value.</summary>
    public ImmutableArray<Tally> All()
    {
        List<Tally> all = [.. Spent];
        foreach (var total in _state.Siblings)
        {
            if (total.IsTotal) Raise(all, total.Part!.Tallies[0]);
        }
        return [.. all];
    }

    /// <summary>
    /// Returns a head as a plain sibling. If a later string won over a counter's base value, the result is that base plus the
    /// increments that no write has replaced.
    /// </summary>
    public Sibling Shown(Sibling head)
    {
        if (head == Head || !IsBase(head)) return head.With(null);
        var count = NumberOf(head.Value.Span)!.Value + UnreplacedSum();
        return Sibling.OfValue(head.Dot, TextOf(count)).With(default, head.Timestamp, head.ExpiresAt);
    }

    /// <summary>Returns the <see cref="Value"/> as the latest string; null if there is none.</summary>
    public Sibling? AsString() => Value is { } value
        ? new Sibling(Latest!.Dot, TextOf(value), isTombstone: false)
        {
            Timestamp = SiblingView.Latest(_state)!.Timestamp, ExpiresAt = ExpiresAt,
        }
        : null;

    /// <summary>
    /// Whether a version is shown beside the <see cref="Value"/>. The base from which another leader began the same count is not.
    /// </summary>
    public bool IsBeside(Sibling version)
    {
        if (version == Head || version is not { IsTotal: false, IsTombstone: false, Type: ObjectType.Bytes }) return false;
        var text = version.Value.Span;
        var isSameBase = IsBase(version) && (text.SequenceEqual("0"u8) || text.SequenceEqual(Head!.Value.Span));
        return !isSameBase;
    }

    /// <summary>Whether a context covers all that makes up the <see cref="Value"/>.</summary>
    public bool IsSeenBy(VersionVector context) =>
        _state.Discard(context).All(unseen => unseen.IsTombstone || IsBeside(unseen));

    /// <summary>
    /// Returns the increments that no write has replaced as a sibling of the strings, if a write that had not seen them has
    /// replaced their base. Returns null if there are none, or if <see cref="Value"/> or <see cref="Shown"/> includes them.
    /// </summary>
    public Sibling? WithoutBase()
    {
        if (Value is not null || Head is null || BasesBesideHead().Length > 0) return null;
        var totals = UnreplacedTotals();
        if (totals.MaxBy(static total => total.Timestamp) is not { } latest) return null;

        // A reader that shows one value must get a string, as it did before these increments arrived.
        var strings = _state.Siblings.ToArray().Where(static one => one is { IsTotal: false, IsTombstone: false });
        var latestString = strings.Select(static one => one.Timestamp.Value).DefaultIfEmpty().Max();
        var stamp = new HybridTimestamp(Math.Min(latest.Timestamp.Value, Math.Max(latestString, 1) - 1));
        var expiresAt = totals.MaxBy(static total => total.ExpirySetAt)!.ExpiresAt;
        return Sibling.OfValue(latest.Dot, TextOf(UnreplacedSum())).With(default, stamp, expiresAt);
    }

    /// <summary>Whether a counter is shown beside a string, and a context lacks its base or an increment.</summary>
    public bool HasSiblingUnseenBy(VersionVector context)
    {
        var totals = UnreplacedTotals();
        return totals.Length > 0 && !BasesBesideHead().Concat(totals).All(one => context.Covers(one.Dot));
    }

    /// <summary>Returns the tallies that the heads record, without those that are spent only because of their time.</summary>
    public List<Tally> Replaced()
    {
        List<Tally> replaced = [];
        foreach (var sibling in _state.Siblings)
        {
            foreach (var tally in sibling.IsTotal ? [] : sibling.Part?.Tallies ?? []) Raise(replaced, tally);
        }
        return replaced;
    }

    /// <summary>Whether increments may have started from a head. A head loses its request ID when they do.</summary>
    public static bool IsBase(Sibling head) => head.Request.IsNone && NumberOf(head.Value.Span) is not null;

    public static byte[] TextOf(Int128 number)
    {
        Span<byte> text = stackalloc byte[MaxDigits];
        number.TryFormat(text, out var length, provider: CultureInfo.InvariantCulture);
        return text[..length].ToArray();
    }

    /// <summary>
    /// Parses a number; null unless it is formatted exactly as by <see cref="TextOf"/> and is far from overflow.
    /// </summary>
    public static Int128? NumberOf(ReadOnlySpan<byte> text) =>
        text is { Length: <= 30 } and not ([(byte)'+', ..] or [(byte)'0', _, ..] or [(byte)'-', (byte)'0', ..] or [.., 0])
        && Int128.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private bool HasIncrementSince(HybridTimestamp time)
    {
        foreach (var total in _state.Siblings)
        {
            if (total.IsTotal && total.Timestamp >= time && !IsIn(_spent, total.Part!.Tallies[0])) return true;
        }
        return false;
    }

    private Sibling[] BasesBesideHead() => Array.FindAll(_state.Siblings.ToArray(), head => head != Head && IsBase(head));

    private Sibling[] UnreplacedTotals()
    {
        var replaced = Replaced();
        return Array.FindAll(_state.Siblings.ToArray(), total => total.IsTotal && !IsIn(replaced, total.Part!.Tallies[0]));
    }

    private Int128 UnreplacedSum()
    {
        Int128 sum = 0;
        foreach (var tally in All()) sum += tally.Sum;
        foreach (var tally in Replaced()) sum -= tally.Sum;
        return sum;
    }

    private static bool IsIn(List<Tally>? tallies, Tally tally)
    {
        var index = IndexOf(tallies, tally);
        return index >= 0 && tallies![index].Last.Counter >= tally.Last.Counter;
    }

    private void ConsiderExpiry(Sibling sibling)
    {
        if (_expirySource is null || sibling.ExpirySetAt >= _expirySource.ExpirySetAt) _expirySource = sibling;
    }

    private static int IndexOf(List<Tally>? tallies, Tally tally)
    {
        for (var i = 0; i < tallies?.Count; i++)
        {
            if (tallies[i].Name == tally.Name) return i;
        }
        return -1;
    }

    private static void Raise(List<Tally> tallies, Tally tally)
    {
        var index = IndexOf(tallies, tally);
        if (index < 0) tallies.Add(tally);
        else if (tally.Last.Counter > tallies[index].Last.Counter) tallies[index] = tally;
    }
}

using System.Collections.Immutable;
using System.Globalization;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Objects;

/// <summary>
/// Evaluates a counter from a state's heads and totals. Its value is the latest head plus the increments since. Increments that
/// any head has replaced are spent, and never count again. Increments on both sides of a network partition therefore add up, and
/// deleted ones stay deleted.
/// <para>Invariant: an increment that no head has replaced is in <see cref="Value"/>, <see cref="Shown"/> or
/// <see cref="WithoutBase"/>.</para>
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
        foreach (var head in state.Siblings)
        {
            if (head.IsTotal) continue;
            foreach (var tally in head.Part?.Tallies ?? []) Raise(_spent ??= [], tally);
            if (head.Type == ObjectType.Bytes && (Head is null || head.Timestamp >= Head.Timestamp)) Head = head;
            if (head is { Type: ObjectType.Bytes, IsTombstone: false }) ConsiderExpiry(head);
        }
        var addsToHead = AddsToHead();
        foreach (var total in state.Siblings)
        {
            if (total.Part is not { IsTotal: true, Tallies: [var tally] }) continue;
            if (!addsToHead) Raise(_spent ??= [], tally);
            var index = IndexOf(_spent, tally);
            var spent = index >= 0 ? _spent![index] : default;
            if (spent.Last.Counter >= tally.Last.Counter) continue;
            Added += tally.Sum - spent.Sum;
            if (Latest is null || total.Timestamp >= Latest.Timestamp) Latest = total;
            if (total.TouchedAt != HybridTimestamp.None) ConsiderExpiry(total);
        }
        KeepExpiryOfWrite();
    }

    /// <summary>The latest head that is a string or a delete.</summary>
    public Sibling? Head { get; }

    /// <summary>The latest total that is not fully spent.</summary>
    public Sibling? Latest { get; }

    public Int128 Added { get; }

    /// <summary>
    /// The expiry that was set last, unless it would shorten the life of a concurrent write. Each total repeats the one that its
    /// writer saw, so increments that outlive a concurrent delete still expire.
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
    /// Returns a head as a plain sibling. For a base beside the latest head, that is the base plus the increments that no
    /// write has replaced.
    /// </summary>
    public Sibling Shown(Sibling head)
    {
        if (head == Head || !IsBase(head)) return head.With(null);
        var count = NumberOf(head.Value.Span)!.Value + UnreplacedSum();
        var stamp = UnreplacedTotals().Append(head).Max(static one => one.Timestamp);
        return Sibling.OfValue(head.Dot, TextOf(count)).With(default, stamp, head.ExpiresAt);
    }

    /// <summary>Returns the <see cref="Value"/> as the latest string; null if there is none.</summary>
    public Sibling? AsString() => Value is { } value
        ? new Sibling(Latest!.Dot, TextOf(value), isTombstone: false)
        {
            Timestamp = SiblingView.Latest(_state)!.Timestamp, ExpiresAt = ExpiresAt,
        }
        : null;

    /// <summary>
    /// Returns the <see cref="Value"/> as a head under a new dot. It names the versions that it stands for, so that a client that
    /// has read them can replace it.
    /// </summary>
    public Sibling CopyAs(Dot dot)
    {
        var count = AsString()!;
        var origins = _state.Siblings.ToArray().Where(version => !version.IsTombstone && !IsBeside(version));
        ImmutableArray<Tally> tallies = [.. All(), .. origins.Select(static version => Tally.OfOrigin(version.Dot))];
        return Sibling.OfValue(dot, count.Value).With(request: default, count.Timestamp, count.ExpiresAt)
            .With(ObjectPart.HeadOf(ObjectType.Bytes, HybridTimestamp.None, tallies));
    }

    /// <summary>Whether a version is a <see cref="CopyAs">copy</see>, and a context covers all that it shows.</summary>
    public bool IsCopySeenBy(Sibling version, VersionVector context)
    {
        var origins = (version.Part?.Tallies ?? []).Where(static tally => tally.IsOrigin).ToList();
        return origins.Count > 0 && origins.TrueForAll(origin => context.Covers(origin.Last)) && UnreplacedTotals().Length == 0;
    }

    /// <summary>
    /// Whether a version is shown beside the <see cref="Value"/>. The base from which another leader began the same count is not.
    /// </summary>
    public bool IsBeside(Sibling version)
    {
        if (version == Head || version is not { IsTotal: false, IsTombstone: false, Type: ObjectType.Bytes }) return false;
        var isImplicitZero = version.Value.Span.SequenceEqual("0"u8) && HasWriterIncremented(version);
        var isSameBase = IsBase(version) && (isImplicitZero || version.Value.Span.SequenceEqual(Head!.Value.Span));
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

        // These increments are not the whole count, so a reader that shows one value gets a string, unless that had expired.
        var stamp = latest.Timestamp;
        var strings = _state.Siblings.ToArray().Where(one => !one.IsTotal && !one.IsDeadAt(latest.Timestamp.Milliseconds));
        if (strings.MaxBy(static one => one.Timestamp) is { Timestamp: var written } && written <= stamp)
            stamp = new HybridTimestamp(Math.Max(written.Value, 1) - 1);
        var expiresAt = totals.MaxBy(static total => total.ExpirySetAt)!.ExpiresAt;
        return Sibling.OfValue(latest.Dot, TextOf(UnreplacedSum())).With(default, stamp, expiresAt);
    }

    /// <summary>Whether a counter is shown beside a string, and a context lacks its base or an increment.</summary>
    public bool HasSiblingUnseenBy(VersionVector context)
    {
        var totals = UnreplacedTotals();
        return totals.Length > 0 && !BasesBesideHead().Concat(totals).All(one => context.Covers(one.Dot));
    }

    /// <summary>Returns the tallies that the heads record, which are the increments that their writers had seen.</summary>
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

    /// <summary>Returns the request ID for a string that no client's request identifies, so that it is not a base.</summary>
    public static RequestId MarkOf(Dot dot, ReadOnlySpan<byte> value) =>
        NumberOf(value) is null ? RequestId.None : RequestId.OfNode(Mix64.Fold(0, dot));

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

    /// <summary>
    /// Whether the increments that no write has replaced add to the latest head. They may have begun from another value, if that
    /// head was written on the other side of a network partition. They are otherwise shown beside it.
    /// </summary>
    private bool AddsToHead()
    {
        // The usual counter is decided without allocations.
        if (Head is null || (Head.Request.IsNone && !Head.IsDeadAt(SiblingView.Latest(_state)!.Timestamp.Milliseconds)))
            return true;
        if (UnreplacedTotals().MaxBy(static total => total.Timestamp) is not { } latest) return true;
        return Head.Request.IsNone ? !HadExpiredBefore(Head, latest) : TakesOver(Head, latest);
    }

    /// <summary>Increments with another expiry have begun from another base, and must not expire with this one.</summary>
    private static bool HadExpiredBefore(Sibling head, Sibling total) =>
        head is { TouchedAt.Value: 0, IsTombstone: false } && head.ExpiresAt != total.ExpiresAt
        && head.IsDeadAt(total.Timestamp.Milliseconds);

    /// <summary>
    /// No increment has begun from a head with a request ID. It takes over those whose base is gone, if they could have
    /// followed it.
    /// </summary>
    private bool TakesOver(Sibling head, Sibling latest)
    {
        if (BasesBesideHead().Length > 0) return false;
        var isLater = latest.Timestamp >= head.Timestamp;
        if (!head.IsTombstone) return isLater && !head.IsDeadAt(latest.Timestamp.Milliseconds);

        // A delete removes only the increments that it has seen.
        return isLater || _state.Siblings.ToArray().All(static one => one.IsTotal || one.IsTombstone);
    }

    private bool HasWriterIncremented(Sibling head) => _state.Siblings.ToArray()
        .Any(total => total.IsTotal && total.Dot.Incarnation == head.Dot.Incarnation && total.Dot.Counter > head.Dot.Counter);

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

    /// <summary>
    /// A write that takes over increments would otherwise expire by a change that was meant for the value that it has replaced.
    /// Its expiry counts as set later, so that the next increment carries it on.
    /// </summary>
    private void KeepExpiryOfWrite()
    {
        if (Latest is null || _expirySource is not { } source) return;
        if (Head is not { IsTombstone: false, Request.IsNone: false, TouchedAt.Value: 0 } written) return;
        var isShortened = ExpiryTimes.Earlier(source.ExpiresAt, written.ExpiresAt) != written.ExpiresAt;
        if (isShortened) _expirySource = written.WithExpiry(written.ExpiresAt, written.Timestamp.After(source.ExpirySetAt));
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
        if (tally.IsOrigin) return;
        var index = IndexOf(tallies, tally);
        if (index < 0) tallies.Add(tally);
        else if (tally.Last.Counter > tallies[index].Last.Counter) tallies[index] = tally;
    }
}

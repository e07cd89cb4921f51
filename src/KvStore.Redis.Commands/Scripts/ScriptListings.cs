using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Keys;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>
/// Answers KEYS and SCAN in one evaluation on copies. One owner; not thread-safe.
/// <para>Invariant: a result agrees with the command's own changes, and omits the keys whose copies are absent.</para>
/// </summary>
internal sealed class ScriptListings(KeyListings listings, KeyCopies copies)
{
    /// <summary>The largest page that is returned although COUNT asks for less.</summary>
    private const int MaxRaisedCount = 1000;

    private static readonly ReadOnlyMemory<byte> Everything = "*"u8.ToArray();

    private readonly HashSet<ReadOnlyMemory<byte>> _written = new(BytesComparer.Instance);

    public void OnWritten(ReadOnlyMemory<byte> key) => _written.Add(key);

    public Reply Keys(ReadOnlyMemory<byte> pattern, KeyValues keys, CommandContext at, out long steps)
    {
        steps = KeyListings.MaxListings;
        if (pattern.Length > GlobPattern.MaxBytes) return CommandErrors.PatternTooLong;
        var filter = new KeyFilter(pattern, only: null, at.Rights);
        if (listings.FindAll(filter) is not { } all) return new Reply.List([]);
        steps += StepsFor(all.Keys.Length);
        return Current(all.Keys, _written.Where(key => filter.Matches(key.Span)), filter, keys, at);
    }

    public Reply Scan(ScanOptions options, KeyValues keys, CommandContext at, out long steps)
    {
        steps = KeyListings.MaxListings;
        var filter = new KeyFilter(options.Pattern ?? Everything, options.Only, at.Rights);
        var range = options.IsOfOtherType ? null : listings.Find(filter, options.From, options.Count);
        if (range is null) return PageOf(next: null, new Reply.List([]));
        // Each page examines all written keys, so a script that writes many gets fewer pages.
        var count = Math.Max(options.Count, Math.Min(_written.Count, MaxRaisedCount));
        var (listed, next) = range.Page(options.From, count);
        steps += StepsFor(listed.Count);
        return PageOf(next, Current(listed, _written.Where(key => filter.Matches(key.Span) && IsInPage(key)), filter, keys, at));

        bool IsInPage(ReadOnlyMemory<byte> key)
        {
            var position = listings.PositionOf(key);
            return options.From <= position && (next is not { } end || position < end);
        }
    }

    private static Reply.List PageOf(ScanPosition? next, Reply.List keys) =>
        new([new Reply.Bytes(ArgumentParser.OfInteger((long)(next ?? ScanPosition.Start).Value)), keys]);

    private long StepsFor(int listedKeys) => (long)WorkBudget.Pass * (listedKeys + _written.Count);

    /// <summary>Returns the listed and the written keys that exist at this point of the script.</summary>
    private Reply.List Current(
        IEnumerable<ScannedKey> listed, IEnumerable<ReadOnlyMemory<byte>> written, KeyFilter filter, KeyValues keys,
        CommandContext at)
    {
        var unwritten = listed.Select(static key => key.Name).Where(key => !_written.Contains(key));
        return new Reply.List([.. unwritten.Where(MayExist).Concat(written.Where(Exists)).Select(key => new Reply.Bytes(key))]);

        KeyValue? Known(ReadOnlyMemory<byte> key) => keys.PeekChange(key) ?? copies.Peek(key);

        bool MayExist(ReadOnlyMemory<byte> key) => Known(key) is not { } value || IsListed(value);

        bool Exists(ReadOnlyMemory<byte> key) => Known(key) is { } value && IsListed(value);

        bool IsListed(KeyValue value) => HasAnyValue(value, at.ExpiryTime) && (filter.Only ?? value.Type) == value.Type;
    }

    /// <summary>Like a listing outside a script, this counts the siblings that an expired latest one hides.</summary>
    private static bool HasAnyValue(KeyValue value, long now) => value.HasHiddenValue || (value.Exists && !value.IsPast(now));
}

using System.Collections;
using System.Runtime.InteropServices;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Keys;

/// <summary>The options that determine how an import interprets its file.</summary>
internal sealed record ImportOptions(InputOptions Reading, KeySelection Filter)
{
    public BucketName? Into { get; init; }

    public bool KeepsExisting { get; init; }

    public bool TakesLatestSibling { get; init; }

    public bool AllowsUnfinished { get; init; }

    public bool SkipsRefused { get; init; }
}

/// <summary>
/// Determines which keys of a file are imported, each once. <see cref="Check"/> first reads the whole file and finds the keys
/// that the cluster would reject.
/// </summary>
internal sealed class ImportPlan(Stream file, ImportOptions options, ImportTarget target)
{
    public const int MaxKeys = 500_000_000;

    private static readonly Key DefectKey = Key.Of(ProjectionKeys.Defect);

    private static readonly ReadOnlyMemory<byte> ImportedDefect =
        "Keys were imported, so they may lack the effects of events or include some twice."u8.ToArray();

    private readonly SortedSet<BucketName> _buckets = [];
    private readonly List<BucketName> _sources = [];
    private readonly Dictionary<BucketName, DataVolume> _volumes = [];

    /// <summary>One bit per selected key, in file order, set if the key is repeated later or rejected.</summary>
    private BitArray _leftOut = new(0);

    /// <summary>The check of the stream that is being read; null after its first problem.</summary>
    private StreamCheck? _stream;

    public IReadOnlyCollection<BucketName> Buckets => _buckets;

    /// <inheritdoc cref="ImportTarget.Clock"/>
    public long Now => target.Clock();

    public long Keys { get; private set; }

    /// <summary>The approximate size of the small keys in a temporary file.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of entries skipped because their key occurs again later.</summary>
    public long Repeated { get; private set; }

    public long Filtered { get; private set; }

    public long Refused { get; private set; }

    /// <param name="progress">Displays the progress.</param>
    /// <param name="skipped">Receives each key skipped because of <see cref="ImportOptions.SkipsRefused"/>.</param>
    /// <param name="cancelled">Cancels the check.</param>
    public ReadDiagnostics Check(IProgressLine progress, Action<string> skipped, CancellationToken cancelled)
    {
        using var keys = new RepeatedKeys();
        var refused = new List<int>();
        var diagnostics = Collect(Now, Take, progress, skipped, cancelled);
        if (diagnostics.Mistakes.Count > 0) return diagnostics;
        _leftOut = keys.Find(cancelled);
        foreach (var index in refused) _leftOut[index] = true;
        LeaveOutRepeated(Enumerable.Range(0, _leftOut.Length).Count(index => _leftOut[index]) - refused.Count);
        return diagnostics;

        void Take(ImportEntry entry, bool isRefused)
        {
            if (entry.IsFirst) keys.Add(entry.Bucket, entry.Rows[0].Key);
            if (entry.IsLast && isRefused) refused.Add(keys.Count - 1);
        }
    }

    /// <summary>
    /// Like <see cref="Check"/>, for a caller that keeps the entries instead of reading them again. It must find the repeated
    /// keys itself, and report them to <see cref="LeaveOutRepeated"/>.
    /// </summary>
    /// <param name="now">The base time for TTLs, in Unix milliseconds.</param>
    /// <param name="take">Receives each selected entry until the first mistake, and whether its key is refused so far.</param>
    /// <param name="progress">Displays the progress.</param>
    /// <param name="skipped">Receives each key skipped because of <see cref="ImportOptions.SkipsRefused"/>.</param>
    /// <param name="cancelled">Cancels the check.</param>
    public ReadDiagnostics Collect(
        long now, Action<ImportEntry, bool> take, IProgressLine progress, Action<string> skipped, CancellationToken cancelled)
    {
        var diagnostics = new ReadDiagnostics(options.SkipsRefused ? skipped : null);
        var absent = options.Filter.Buckets.ToHashSet();
        var selected = 0;
        var refused = 0;
        var isRefused = false;
        foreach (var entry in Groups(now, diagnostics))
        {
            cancelled.ThrowIfCancellationRequested();
            var rows = entry.Rows;
            if (progress.IsDue)
                progress.Show($"checking: {diagnostics.Unit} {rows[0].Line:N0}, {100 * file.Position / file.Length} %");
            if (rows[0].Bucket is null && !options.Filter.Takes(BucketName.Default))
                diagnostics.Note("Rows that name no bucket are left out by --bucket. --into says where keys go.");
            absent.Remove((rows[0].Bucket ?? BucketName.Default).Value);
            if (!IsWanted(entry))
            {
                if (entry.IsFirst) Filtered++;
                continue;
            }
            if (IsJournalMarker(entry))
            {
                diagnostics.Note($"The key {JournalLayout.MarkerKey} is left out: it describes an event journal, "
                    + "whose events are not in an export. Use kv backup and kv restore for them.");
                continue;
            }
            if (rows[0].Key.Span is [(byte)' ', ..] or [.., (byte)' '])
                diagnostics.Note("Some keys begin or end with a space. It is a part of the key.");
            if (entry.LargestValue is var largest && largest > target.WriteLimit && largest <= target.MaxValueBytes)
            {
                diagnostics.Note($"Some values have more than {target.WriteLimit:N0} bytes (kv-store.limits.value-bytes). "
                    + "They are imported and can be read, but clients cannot write values of that size.");
            }
            if (entry.IsFirst)
            {
                selected++;
                isRefused = false;
            }
            if (entry.IsSmall) Bytes += entry.Bytes + (2 * rows[0].Key.Length) + 32;
            Measure(entry);
            if (selected > MaxKeys)
                diagnostics.Mistake(
                    rows[0].Line, $"An import takes at most {MaxKeys:N0} keys. Import parts, by --bucket or --match.");
            else if (MistakeOfBucket(entry) is { } mistake)
                diagnostics.Mistake(rows[0].Line, mistake);
            else if (!isRefused && (RefusalOf(entry) ?? MistakeOfStream(entry)) is { } refusal)
            {
                isRefused = true;
                refused++;
                diagnostics.Refuse(
                    rows[0].Line, refusal, ReadDiagnostics.NameOf(rows[0].Bucket ?? BucketName.Default, rows[0].Key.Span));
            }
            if (diagnostics.Mistakes.Count == 0) take(entry, isRefused);
        }
        if (diagnostics.Mistakes.Count > 0) return diagnostics;
        foreach (var bucket in absent)
        {
            // An empty bucket leaves no trace in an export, but a name that the cluster does not know either is mistyped.
            if (BucketName.TryCreate(bucket, out var name, out _) && target.Bucket(name) is not null)
                diagnostics.Note($"The file has no key of bucket '{bucket}', which --bucket names.");
            else diagnostics.Mistake($"Neither the file nor the cluster has the bucket '{bucket}'. Correct --bucket.");
        }
        Keys = selected - refused;
        Refused = diagnostics.Refused;
        return diagnostics;
    }

    /// <param name="repeated">The number of keys that are not refused, and occur again later.</param>
    public void LeaveOutRepeated(long repeated)
    {
        Keys -= repeated;
        Repeated = repeated;
    }

    /// <param name="now">The base time for TTLs, in Unix milliseconds.</param>
    /// <exception cref="TransferAbortedException">The file has changed since it was checked.</exception>
    public IEnumerable<ImportEntry> Entries(long now)
    {
        var diagnostics = new ReadDiagnostics(options.SkipsRefused ? _ => { } : null);
        var index = 0;
        foreach (var entry in Groups(now, diagnostics).Where(entry => IsWanted(entry) && !IsJournalMarker(entry)))
        {
            if (diagnostics.Mistakes.Count > 0 || index == _leftOut.Length || !_buckets.Contains(entry.Bucket)) throw Changed();
            if (!_leftOut[index]) yield return RefusalOf(entry) is null ? entry : throw Changed();
            if (entry.IsLast) index++;
        }
        if (diagnostics.Mistakes.Count > 0 || index < _leftOut.Length) throw Changed();

        static TransferAbortedException Changed() => new("The file was changed after it had been checked.");
    }

    /// <summary>Returns what the checked file adds to each bucket.</summary>
    public List<BucketLoad> Loads() =>
    [
        .. _volumes.Select(bucket => new BucketLoad(bucket.Key, target.Bucket(bucket.Key), bucket.Value)
        {
            ReadKeys = () => SizesIn(bucket.Key),
            Replaces = !options.KeepsExisting,
        }),
    ];

    private IEnumerable<(Key Key, long Bytes)> SizesIn(BucketName bucket)
    {
        var now = Now;
        return
            from entry in Entries(now)
            where entry.Bucket == bucket && entry.RowsToWrite(now).Count > 0
            let key = entry.Rows[0].Key
            select (key, entry.Bytes + (entry.IsFirst ? key.Length : 0));
    }

    private void Measure(ImportEntry entry)
    {
        if (target.Bucket(entry.Bucket) is null) return;
        var volume = CollectionsMarshal.GetValueRefOrAddDefault(_volumes, entry.Bucket, out _) ??= new DataVolume();
        if (entry.IsFirst) volume.Add(entry.Rows[0].Key.Span);
        for (var i = 0; i < entry.Rows.Count; i++)
        {
            var row = entry.Rows[i];
            if (row.Type == ObjectType.Bytes) volume.Add(row.Value.Span);
            else volume.Add(row.Members);
        }
    }

    /// <summary>Groups the rows by key, and splits large objects into parts.</summary>
    private IEnumerable<ImportEntry> Groups(long now, ReadDiagnostics diagnostics)
    {
        var rows = new List<FileRow>();
        var bytes = 0L;
        var membersBefore = 0L;
        foreach (var row in Rows(now, diagnostics))
        {
            if (row.Sibling <= 1)
            {
                if (rows.Count > 0) yield return Entry();
                rows = [];
                bytes = 0;
                membersBefore = 0;
            }
            else if (!Follows(rows, row))
            {
                // The key's other rows may be anywhere, so skipping this one could leave a part of the key.
                diagnostics.Mistake(
                    row.Line,
                    $"Sibling {row.Sibling} must follow an earlier sibling of its key. "
                    + "Sort the rows by bucket, key and sibling.");
                continue;
            }
            else if (RefusalAfter(rows, bytes, row) is { } refusal)
            {
                if (diagnostics.SkipsRefused) rows[^1] = rows[^1] with { Refusal = refusal };
                else diagnostics.Refuse(row.Line, refusal);
                continue;
            }
            if (row.Type == ObjectType.Bytes)
            {
                if (options.TakesLatestSibling && rows is not [.., { Refusal: not null }]) rows.Clear();
                Add(row);
                continue;
            }
            foreach (var piece in row.With(row.Members, RestoredPart.UsualBytes))
            {
                if (rows.Count > 0 && bytes + piece.Bytes > RestoredPart.UsualBytes)
                {
                    yield return Entry() with { IsLast = false };
                    bytes = 0;
                    membersBefore += rows.Sum(taken => taken.Members.Count);
                    rows = [];
                }
                Add(piece);
            }
        }
        if (rows.Count > 0) yield return Entry();

        ImportEntry Entry() => new(BucketOf(rows[0]), rows) { MembersBefore = membersBefore };

        void Add(FileRow row)
        {
            rows.Add(row);
            bytes += row.Bytes;
        }
    }

    private IEnumerable<FileRow> Rows(long now, ReadDiagnostics diagnostics)
    {
        var openStreams = 0;
        var line = 0L;
        var projections = new HashSet<BucketName>();
        foreach (var row in RowReader.Read(file, options.Reading, now, diagnostics))
        {
            line = row.Line;
            openStreams += row.Mark switch { StreamMark.First => 1, StreamMark.Last => -1, _ => 0 };
            if (IsForProjection(row) && projections.Add(BucketOf(row)))
            {
                // The keys may be older or newer than the position, so the projection would skip events or handle them twice.
                diagnostics.Note($"Bucket '{BucketOf(row)}' is a projection's, and the keys may not match its position. "
                    + "The projection reports a problem until you rebuild it.");
                yield return new FileRow(row.Bucket, DefectKey, ImportedDefect) { Line = row.Line };
            }
            yield return row;
        }
        if (options.AllowsUnfinished || diagnostics.IsFull) yield break;
        if (openStreams > 0)
            diagnostics.Mistake(
                line,
                "The export is not finished: its last row is missing. "
                + "Export again, or add --allow-unfinished to import it anyway.");
        if (diagnostics.Notes.Contains(RdbFile.AppendOnlyBaseNote))
            diagnostics.Mistake(
                line,
                "The server's later changes are in another file. "
                + "Import a file that SAVE writes, or add --allow-unfinished to import this one anyway.");
    }

    private bool IsForProjection(FileRow row) =>
        target.Bucket(BucketOf(row)) is { } bucket && ProjectionKeys.IsProjection(bucket.Name, bucket.IsStrong) && IsWanted(row);

    private static bool Follows(List<FileRow> rows, FileRow row) =>
        rows is [.., var before] && before.Key == row.Key && before.Bucket == row.Bucket && before.Sibling < row.Sibling;

    private string? RefusalAfter(List<FileRow> rows, long bytes, FileRow row)
    {
        var before = rows[^1];
        if (before.Type != row.Type)
            return $"The key is a {before.Type.Name()} in the row before, and a {row.Type.Name()} here. Keep one.";
        if (row.Type != ObjectType.Bytes)
        {
            var hasSameExpiry = before.ExpiresAt == row.ExpiresAt && before.IsPermanent == row.IsPermanent;
            return hasSameExpiry ? null : $"A {row.Type.Name()} has one expiry. Give all its rows the same.";
        }
        var isFull = rows.Count == RestoreBatch.MaxValues || row.Key.Length + bytes + row.Bytes > RestoreBatch.MaxPerKey;
        return isFull && !options.TakesLatestSibling
            ? $"A key can have at most {RestoreBatch.MaxValues} siblings, with {RestoreBatch.MaxPerKey:N0} bytes in total. "
                + "See --latest-sibling."
            : null;
    }

    private BucketName BucketOf(FileRow row) => options.Into ?? row.Bucket ?? BucketName.Default;

    /// <summary>It would create an empty journal, or hide the events of one that has another number of slices.</summary>
    private bool IsJournalMarker(ImportEntry entry) =>
        entry.Rows[0].Key == JournalLayout.MarkerKey && target.Bucket(entry.Bucket) is { IsStrong: true };

    private bool IsWanted(ImportEntry entry) => IsWanted(entry.Rows[0]) || entry.Rows[0].Value.Equals(ImportedDefect);

    private bool IsWanted(FileRow row) => options.Filter.Takes(row.Bucket ?? BucketName.Default) && options.Filter.Takes(row.Key);

    private string? RefusalOfObject(ImportEntry entry)
    {
        if (entry.LargestValue is var longest && longest > target.MaxValueBytes)
            return $"A member has {longest:N0} bytes, and the cluster's limit is {target.MaxValueBytes:N0}.";
        if (entry.Rows.Sum(row => row.Bytes) + entry.Rows[0].Key.Length > BatchLimits.MaxWrittenBytes)
            return $"A field and its value have more than {BatchLimits.MaxWrittenBytes:N0} bytes with their key. Shorten them.";
        return null;
    }

    /// <summary>Returns the first inconsistency of a stream, whose parts must be passed in order, or null.</summary>
    private string? MistakeOfStream(ImportEntry entry)
    {
        if (entry.IsFirst) _stream = entry.Rows[0].Type == ObjectType.Stream ? new StreamCheck() : null;
        if (_stream is not { } stream) return null;
        var mistake = entry.Rows.SelectMany(row => row.Members).Select(StreamItem.Of).OfType<StreamItem>().Select(stream.Add)
            .FirstOrDefault(problem => problem is not null) ?? (entry.IsLast ? stream.ProblemAtEnd : null);
        if (mistake is not null) _stream = null;
        return mistake;
    }

    /// <summary>Returns an error about the entry's bucket, or null. Each bucket is reported once.</summary>
    private string? MistakeOfBucket(ImportEntry entry)
    {
        var (name, rows) = entry;
        var isNew = _buckets.Add(name);
        var source = rows[0].Bucket ?? BucketName.Default;
        if (options.Into is not null && _sources.Count < 2 && !_sources.Contains(source))
        {
            // The keys that both have would count as repeated, and all but the last would be left out.
            _sources.Add(source);
            if (_sources.Count == 2)
                return $"--into would merge the buckets '{_sources[0]}' and '{source}'. "
                    + $"Import one at a time, as with --bucket {source}.";
        }
        return !isNew ? null
            : name.IsReserved ? $"Bucket '{name}' is reserved for internal use. Use another one."
            : target.Rights.Refusal(target.AccountName, Access.InBucket(Role.Write, name)) is { } denied ? denied
            : target.Bucket(name) is null
                ? $"There is no bucket '{name}'. Create it (kv bucket create {name}), or name another one with --into."
            : null;
    }

    /// <summary>Returns the right that the account lacks for this key, or null. A denied bucket is reported elsewhere.</summary>
    private string? DenialOf(ImportEntry entry)
    {
        var rights = target.Rights;
        var first = entry.Rows[0];
        if (rights.Role == Role.Admin || !rights.Allows(Access.InBucket(Role.Write, entry.Bucket))) return null;
        if (!rights.Allows(Access.ToKey(Role.Write, entry.Bucket, first.Key.Span)))
            return $"Account '{target.AccountName}' may not write this key. Use another account, or --match.";
        if (options.KeepsExisting && first.Type == ObjectType.Bytes && entry.Rows.Count > 1)
            return "Only an admin can import siblings with --keep-existing. Use another account, or --latest-sibling.";
        var overridesTtl = target.Bucket(entry.Bucket) is { } bucket && entry.OverridesTtlOf(bucket);
        if (overridesTtl && first.Type == ObjectType.Bytes && (options.KeepsExisting || entry.Rows.Count > 1))
            return "Only an admin can import a value that never expires with siblings or with --keep-existing, "
                + "because the bucket has a default time to live. Use another account.";
        return first.Type == ObjectType.Bytes && entry.FitsWrites(target.WriteLimit)
            ? null
            : "Only an admin can import an object, or a value beyond the limits of a write. Use another account.";
    }

    /// <summary>Returns the reason why this particular key cannot be stored, or null.</summary>
    private string? RefusalOf(ImportEntry entry)
    {
        var (name, rows) = entry;
        if (rows.FirstOrDefault(static row => row.Refusal is not null)?.Refusal is { } refusal) return refusal;
        if (name.IsReserved || target.Bucket(name) is not { } bucket) return null;
        if (DenialOf(entry) is { } denial) return denial;
        if (StagingKeys.Contains(rows[0].Key.Span)) return $"The key cannot be written: {StagingKeys.Refusal}.";
        if (rows[0].Type != ObjectType.Bytes) return RefusalOfObject(entry);
        if (entry.LargestValue is var bytes && bytes > target.MaxValueBytes)
            return $"A value has {bytes:N0} bytes, and the cluster's limit is {target.MaxValueBytes:N0}.";
        return rows.Count > 1 && bucket.Policy != BucketPolicy.Siblings
            ? $"The key has {rows.Count} siblings, and bucket '{name}' keeps one value. Add --latest-sibling to take the latest."
            : null;
    }
}

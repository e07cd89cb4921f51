using KvStore.Client;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Scripts;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;
using KvStore.Wire;

namespace KvStore.Transfer.Keys;

/// <summary>Reads keys with all their values and expiry times. Thread-safe.</summary>
internal sealed class ClusterReader(KvClient client, RetryPolicy retries, CancellationToken cancelled)
{
    private const int PageKeys = 16 * 1024;

    private readonly StatePageReader _pages = new(client, retries, cancelled);

    /// <summary>
    /// Starts short, to detect a dead node quickly. Doubles when a page times out, because partitions may be large.
    /// </summary>
    private TimeSpan _pageTimeout = TimeSpan.FromSeconds(3);
    private int _rotation;

    public static TimeSpan RequestTimeout => KvClientOptions.Default.RequestTimeout;

    /// <summary>Whether a read throws a <see cref="PartialKeyException"/>, and does not wait for the rest of the key.</summary>
    public bool ReportsPartialKeys { get; init; }

    /// <summary>
    /// Lists every key that any primary has, in token order. Only a read determines whether a key still exists.
    /// </summary>
    public async IAsyncEnumerable<Key> Keys(BucketName bucket, ScanPosition from)
    {
        var ring = await client.GetRingAsync();
        await foreach (var listed in KeyPages.Read(ring, from, start => Page(bucket, start))) yield return listed.Key;
    }

    /// <summary>Prepares a scan of a bucket's states. It needs the right to read all keys.</summary>
    /// <param name="bucket">A bucket that is not strong.</param>
    /// <param name="pattern">A pattern that the nodes apply, or none.</param>
    public async Task<PagedScan> Scan(BucketDefinition bucket, Key pattern) => new(
        (await client.GetRingAsync()).PartitionCount,
        (partition, after) => _pages.Read(bucket, partition, new StoredRange(after) { Pattern = pattern }));

    /// <summary>Returns whether a bucket holds an event journal, whose events are not keys.</summary>
    public async Task<bool> HasJournal(BucketDefinition bucket) =>
        bucket.IsStrong && (await ReadStrong(new BucketKey(bucket.Name, JournalLayout.MarkerKey))).Data is not null;

    /// <summary>Returns whether a strong key has no value of any type.</summary>
    public async Task<bool> IsAbsent(BucketKey key) =>
        await ReadStrong(key) is { Data: null, Status: not StrongStatus.WrongType };

    /// <summary>Returns the rows of a key from a page, or null if the key must be read.</summary>
    public IAsyncEnumerable<FileRow>? Rows(BucketDefinition bucket, StoredKey stored)
    {
        if (!SiblingSetCodec.TryRead(stored.State, out var state) || state.Cells.IsLarge) return null;
        if (state.IsPlain || ObjectView.HeadOf(state) is not { } head)
            return StringRows(bucket, stored.Key, state).ToAsyncEnumerable();
        var now = client.WallMilliseconds;
        if (head.IsDeadAt(now)) return AsyncEnumerable.Empty<FileRow>();

        // The key's leader refuses the read until the collection is complete.
        if (RestoredPart.IsUnfinished(head.Request)) return null;
        var members = Core.Objects.Members.Of(head.Type, state.Cells).From(0).Where(member => !member.IsExpiredAt(now));
        return MemberRows(new FileRow(bucket.Name, stored.Key, default, head.ExpiresAt) { Type = head.Type }, members.ToList())
            .ToAsyncEnumerable();
    }

    /// <summary>
    /// Returns the rows of a key, newest value last. A collection of several pages is read when the rows are enumerated, which
    /// may throw a <see cref="KeyKeepsChangingException"/>.
    /// </summary>
    public async Task<IAsyncEnumerable<FileRow>> Rows(BucketDefinition bucket, Key key)
    {
        return (await retries.Until(Read, rows => rows is null ? $"The key {key} keeps changing its type." : ""))!;

        async Task<IAsyncEnumerable<FileRow>?> Read()
        {
            if (await Strings(bucket, key) is { } strings) return strings.ToAsyncEnumerable();
            return await FirstPage(bucket, key) switch
            {
                null => AsyncEnumerable.Empty<FileRow>(),
                { Type: ObjectType.Bytes } => null,
                { Next: null } only => MemberRows(HeadOf(bucket, key, only), only.Members).ToAsyncEnumerable(),
                _ => PagedRows(bucket, key),
            };
        }
    }

    /// <summary>Returns the function libraries, or null if their bucket holds something else.</summary>
    public async Task<FunctionCatalogue?> Functions(BucketDefinition bucket)
    {
        var rows = await Strings(bucket, FunctionBucket.Libraries.Key);
        return rows is null ? null : rows is [.., var latest] ? FunctionCatalogue.Read(latest.Value) : FunctionCatalogue.Empty;
    }

    private static FileRow HeadOf(BucketDefinition bucket, Key key, ExportPage page) =>
        new(bucket.Name, key, default, page.ExpiresAt) { Type = page.Type };

    /// <summary>Enumerates an object's rows, which are numbered if there are several.</summary>
    private static IEnumerable<FileRow> MemberRows(FileRow head, IEnumerable<Member> members)
    {
        var rows = head.Type == ObjectType.Stream ? StreamRows(head, members) : head.With(members, FileRow.UsualBytes);
        var held = default(FileRow);
        var number = 0;
        foreach (var row in rows)
        {
            if (held is not null) yield return held with { Sibling = ++number };
            held = row;
        }
        if (held is not null) yield return number == 0 ? held : held with { Sibling = number + 1 };
    }

    /// <summary>A stream is collected first, because its cells are not in the order of its items.</summary>
    private static IEnumerable<FileRow> StreamRows(FileRow head, IEnumerable<Member> cells)
    {
        using var entries = new MemberSpool(TemporaryFile.Create);
        var stream = new StreamSpool(entries);
        foreach (var cell in cells) stream.Add(cell);
        foreach (var row in head.With(stream.ToItems().Select(item => item.ToCells()[0]), FileRow.UsualBytes)) yield return row;
    }

    /// <summary>Reads all pages before the first row, because rows that were written cannot be taken back.</summary>
    private async IAsyncEnumerable<FileRow> PagedRows(BucketDefinition bucket, Key key)
    {
        var name = new BucketKey(bucket.Name, key);
        for (var attempt = 1; attempt <= CollectionRead.MaxAttempts; attempt++)
        {
            using var read = new CollectionRead(key, (await client.GetRingAsync()).Level, attempt, TemporaryFile.Create);
            while (read.Next is { } request)
                read.Take((await retries.Until(() => client.Invoke(name, request, cancelled), ProblemOf)).Value!);
            if (!read.IsComplete) continue;

            // A page has no siblings, and only the primaries can confirm that a key is absent.
            var rows = read.LastPage is { Type: not ObjectType.Bytes } last
                ? MemberRows(HeadOf(bucket, key, last), read.Members)
                : await Strings(bucket, key);
            if (rows is null) continue;
            foreach (var row in rows) yield return row;
            yield break;
        }
        throw new KeyKeepsChangingException(name);
    }

    /// <summary>
    /// Reads a page of members. A leader that cannot reach enough primaries may report a key as absent based on a fallback's
    /// reply, so absence is confirmed with the primaries.
    /// </summary>
    private async Task<ExportPage?> FirstPage(BucketDefinition bucket, Key key)
    {
        return (await retries.Until(Read, read => read.IsMissed ? $"The leader of the key {key} does not have it." : "")).Page;

        async Task<(ExportPage? Page, bool IsMissed)> Read()
        {
            var read = await retries.Until(Ask, ProblemOf);
            return (read.Value,
                read.Value is null && !bucket.IsStrong && (await State(bucket, key)).Status == ReadStatus.WrongType);
        }

        async Task<ObjectResult<ExportPage?>> Ask() =>
            await client.Invoke(new BucketKey(bucket.Name, key), ExportPage.Ask(key, after: null), ExportPage.Read, cancelled);
    }

    private string ProblemOf<T>(ObjectResult<T> read) =>
        ReportsPartialKeys && read.Problem.Contains(CommandErrors.PartlyRestored.Text, StringComparison.Ordinal)
            ? throw new PartialKeyException()
            : read.Problem;

    /// <summary>Returns the key's string values, or null if it holds an object.</summary>
    private async Task<FileRow[]?> Strings(BucketDefinition bucket, Key key)
    {
        // Without its rows, a journal's marker would be imported as an empty journal.
        if (bucket.IsStrong && key == JournalLayout.MarkerKey) return [];
        if (bucket.IsStrong) return await StrongRows(new BucketKey(bucket.Name, key));
        if (await State(bucket, key) is not { Status: not ReadStatus.WrongType } found) return null;
        return StringRows(bucket, key, found.State!);
    }

    private FileRow[] StringRows(BucketDefinition bucket, Key key, SiblingSet state)
    {
        var now = client.WallMilliseconds;
        if (state is { IsPlain: true, Siblings: [var only] })
            return only.IsDeadAt(now) ? [] : [new FileRow(bucket.Name, key, only.Value, only.ExpiresAt)];
        var values = SiblingView.ToCopy(state, bucket.Conflicts, now);
        var rows = new FileRow[values.Count];
        for (var i = 0; i < rows.Length; i++)
            rows[i] = new FileRow(bucket.Name, key, values[i].Value, values[i].ExpiresAt, rows.Length > 1 ? i + 1 : 0);
        return rows;
    }

    /// <summary>Reads the key from primaries only, so that an empty fallback cannot make it appear absent.</summary>
    public Task<ReadResult> State(BucketDefinition bucket, Key key)
    {
        var options = new GetOptions { Quorum = bucket.Quorum.Strict };
        var call = new ReadCall(new BucketKey(bucket.Name, key), options, RequestTimeout) { WantsState = true };
        return retries.Until(() => client.Send(call, cancelled), read => read.Status == ReadStatus.WrongType ? "" : read.Problem);
    }

    private Task<ListResult> Page(BucketName bucket, ScanPosition from) => retries.Until(
        async () =>
        {
            // Concurrent pages that fail count as one failure.
            var rotation = _rotation;
            var timeout = _pageTimeout;
            var listed = await client.Send(new ListCall(bucket, from, PageKeys, rotation, timeout), cancelled);
            if (listed.Page is null) _rotation = rotation + 1;
            if (listed.IsLate && timeout * 2 <= WireLimits.MaxBudget) _pageTimeout = timeout * 2;
            return listed;
        },
        listed => listed.Problem);

    /// <summary>
    /// Reads a strong key. A read does not return the expiry, so it is fetched between two reads. A transaction causes writes on
    /// the nodes, so it is used only if the key changed between them.
    /// </summary>
    private async Task<FileRow[]?> StrongRows(BucketKey key)
    {
        var before = await ReadStrong(key);
        if (before.Status == StrongStatus.WrongType) return null;
        if (before.Data is not { } value) return [];
        var expiry = await retries.Until(() => client.ReadExpiry(key, cancelled), read => read.Problem);
        var after = await ReadStrong(key);
        if (after.Data is not null && after.Version == before.Version) return Found(value, expiry.Number);
        var both = await retries.Until(() => client.ReadWithExpiry(key, cancelled), read => read.Problem);
        if (both.Items is [Reply.Error, _]) return null;
        return both.Items is [Reply.Bytes bytes, Reply.Integer at] ? Found(bytes.Value, at.Value) : [];

        FileRow[] Found(ReadOnlyMemory<byte> data, long expiresAt) =>
            [new FileRow(key.Bucket, key.Key, data, Math.Max(0, expiresAt))];
    }

    private Task<StrongResult> ReadStrong(BucketKey key) => retries.Until(
        () => client.Strong(key.Bucket).GetAsync(key.Key, cancelled),
        read => read.Status == StrongStatus.WrongType ? "" : read.Problem);
}

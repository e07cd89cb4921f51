using KvStore.Client;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Strings;
using KvStore.Redis.Commands.Transactions;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Writes imported rows to the cluster. A write's request id consists of the import's session and the row's line, also after a
/// resume. The store treats writes with the same id as one, so a write that reached only a failed node does not become a second
/// sibling when that node returns. Objects are sent as restore batches, as are strings that replace an object, exceed the
/// limits of an ordinary write, are exempt from a default time to live, or must not replace a value. Thread-safe.
/// </summary>
internal sealed class ClusterWriter(
    KvClient client, RetryPolicy retries, ulong session, bool keepsExisting, bool isAdmin, CancellationToken cancelled)
{
    private readonly ClusterReader _reader = new(client, retries, cancelled);

    /// <summary>Only an admin may send batches. They would count a value from an earlier import as written, not kept.</summary>
    public bool MayBatch => isAdmin && !keepsExisting;

    /// <summary>Tells whether a bucket has been emptied; null if none has.</summary>
    public BucketCatalogue? Buckets { get; init; }

    /// <summary>Returns a writer for the same import that keeps existing values.</summary>
    public ClusterWriter Keeping() =>
        new(client, retries, session, keepsExisting: true, isAdmin, cancelled) { Buckets = Buckets };

    /// <summary>Finds out what has happened to a key that an interrupted run may have written.</summary>
    /// <param name="bucket">The key's bucket.</param>
    /// <param name="entry">The key's first entry.</param>
    /// <param name="began">The nodes' time at the start of the import, in Unix milliseconds.</param>
    public async Task<KeyHistory> HistoryOf(BucketDefinition bucket, ImportEntry entry, long began)
    {
        if (bucket.IsStrong)
        {
            if (await _reader.IsAbsent(new BucketKey(bucket.Name, entry.Rows[0].Key))) return KeyHistory.Absent;
            return keepsExisting ? KeyHistory.Unchanged : KeyHistory.Unknown;
        }
        var found = await _reader.State(bucket, entry.Rows[0].Key);
        if (found.State!.Count == 0) return KeyHistory.Absent;
        var isChanged = Array.Exists(found.State.Siblings.ToArray(), sibling => sibling.Timestamp.Milliseconds >= began);
        if (!isChanged) return KeyHistory.Unchanged;
        return found.IsFound || found.Status == ReadStatus.WrongType ? KeyHistory.Written : KeyHistory.Deleted;
    }

    /// <summary>Returns whether a key holds exactly the entry's strings.</summary>
    public async Task<bool> Holds(BucketDefinition bucket, ImportEntry entry)
    {
        if (entry.Rows[0].Type != ObjectType.Bytes) return false;
        var stored = await (await _reader.Rows(bucket, entry.Rows[0].Key)).Take(entry.Rows.Count + 1).ToListAsync(cancelled);
        return stored.Count == entry.Rows.Count && entry.Rows.All(row =>
            stored.Exists(one => one.Type == ObjectType.Bytes && one.Value.Span.SequenceEqual(row.Value.Span)));
    }

    /// <returns>False if the key already has a value that is kept.</returns>
    public async Task<bool> Write(BucketDefinition bucket, ImportEntry entry)
    {
        var rows = entry.Rows;
        if (rows[0].Type != ObjectType.Bytes || !entry.FitsWrites(client.MaxValueBytes)) return await Restore(bucket, entry);
        if (bucket.IsStrong) return await WriteStrong(bucket, entry);
        if (entry.OverridesTtlOf(bucket)) return await WritePermanent(bucket, entry);
        var found = await _reader.State(bucket, rows[0].Key);
        if (found.Status == ReadStatus.WrongType) return await ReplaceObject(bucket, entry);
        // If this import has already written part of the key, only add to it: a replaced sibling could not be rewritten under the
        // same id.
        var isBegun = Array.Exists(found.State!.Siblings.ToArray(), sibling => client.IsOfSession(sibling.Request, session));
        if (keepsExisting && !isBegun) return !found.IsFound && await WriteIfAbsent(bucket, entry);
        foreach (var (index, row) in rows.Index())
        {
            var replaces = index == 0 && !isBegun;
            var call = new WriteCall(
                new BucketKey(bucket.Name, row.Key), row.Value, PutOptions.Default, ClusterReader.RequestTimeout)
            {
                Id = new RequestId(session, (ulong)row.Line),
                Mode = replaces ? WriteMode.Overwrite : WriteMode.WithContext,
                Context = replaces ? found.Context : CausalToken.None,
                ExpiresAt = row.ExpiresAt,
            };
            var result = await retries.Until(
                () => client.Send(call, cancelled), written => written.Status == WriteStatus.WrongType ? "" : written.Problem);
            if (result.Status == WriteStatus.WrongType) return await ReplaceObject(bucket, entry);
        }
        return true;
    }

    /// <summary>Writes keys of one partition. After a failure it halves them, because their old values may be large.</summary>
    public async Task WriteBatch(BucketName bucket, RestoreBatch batch)
    {
        if (batch.Keys.Length == 1) await Restore(bucket, batch);
        else if ((await client.Restore(bucket, batch, cancelled)).Fate is null)
        {
            await WriteBatch(bucket, batch with { Keys = batch.Keys[..(batch.Keys.Length / 2)] });
            await WriteBatch(bucket, batch with { Keys = batch.Keys[(batch.Keys.Length / 2)..] });
        }
    }

    public RestoredKey KeyOf(BucketDefinition bucket, ImportEntry entry)
    {
        var rows = entry.Rows;
        var now = client.WallMilliseconds;
        // The source becomes part of request ids. It is inverted so that they differ from the ids of string writes.
        var part = rows[0].Type == ObjectType.Bytes
            ? null
            : new RestoredPart(entry.ToMembers(), ~session, entry.IsFirst, entry.IsLast);
        var values = new RestoredValue[part is null ? rows.Count : 1];
        for (var i = 0; i < values.Length; i++) values[i] = new(rows[i].Value, rows[i].ExpiryIn(bucket, now));
        return new RestoredKey(rows[0].Key, [.. values], VersionIn(bucket, now)) { Part = part };
    }

    /// <summary>A batch states its versions. After a bucket was emptied, they must exceed those of its former keys.</summary>
    public ulong VersionIn(BucketDefinition bucket, long now)
    {
        if (!bucket.IsStrong) return 0;
        return Buckets?.MayHavePredecessor(bucket) == true ? StrongKeySet.FloorAt(now) : 1;
    }

    /// <summary>The key's leader decides, because a client may have written the key since it was read.</summary>
    private async Task<bool> WriteIfAbsent(BucketDefinition bucket, ImportEntry entry)
    {
        if (isAdmin) return await Restore(bucket, entry);

        // Only a batch writes several siblings in one step. The plan refuses them for --keep-existing, and a resumed import
        // gets here only if a client has just deleted the key.
        if (entry.Rows is not [var row]) return false;
        var key = new BucketKey(bucket.Name, row.Key);
        var write = new WriteIf(row.Value, row.ExpiresAt).On(row.Key);
        var result = await retries.Until(
            () => client.Invoke(key, write, cancelled), done => done.Status == ObjectStatus.WrongType ? "" : done.Problem);
        return result is { IsDone: true, Value: Reply.Integer { Value: 1 } };
    }

    /// <summary>Writes strings without the bucket's default time to live, which an ordinary write would apply.</summary>
    private async Task<bool> WritePermanent(BucketDefinition bucket, ImportEntry entry)
    {
        if (isAdmin) return await Restore(bucket, entry);

        // The plan refuses siblings and --keep-existing. A resumed import keeps a key that was written since it began.
        if (keepsExisting) return false;
        var row = entry.Rows.Single();
        var write = Transaction.Of(
            [], [new Invocation("SET", [row.Key.Memory, row.Value]), new Invocation("PERSIST", [row.Key.Memory])]);
        await retries.Until(
            () => client.Invoke(new BucketKey(bucket.Name, row.Key), write, FirstError, cancelled),
            done => done.IsDone ? done.Value ?? "" : done.Problem);
        return true;

        static string? FirstError(Reply reply) => (reply as Reply.List)?.Items.OfType<Reply.Error>().FirstOrDefault()?.Text;
    }

    private async Task<bool> WriteStrong(BucketDefinition bucket, ImportEntry entry)
    {
        var row = entry.Rows[0];
        StrongOperation command = keepsExisting
            ? new StrongOperation.CompareAndSet(new StrongExpectation.IsAbsent(), row.Value)
            : new StrongOperation.Put(row.Value);
        var result = await retries.Until(
            () => client.Do(bucket.Name, row.Key, command with { ExpiresAt = row.ExpiresAt }, cancelled),
            written => written.Status is StrongStatus.Mismatch or StrongStatus.WrongType ? "" : written.Problem);
        return result.Status == StrongStatus.WrongType ? await ReplaceObject(bucket, entry) : result.IsDone;
    }

    /// <summary>Writes strings over an object. Only an admin may send the restore batch that does so in one step.</summary>
    private async Task<bool> ReplaceObject(BucketDefinition bucket, ImportEntry entry)
    {
        if (isAdmin) return await Restore(bucket, entry);
        if (keepsExisting) return false;
        var key = new BucketKey(bucket.Name, entry.Rows[0].Key);
        await retries.Until(
            () => client.Invoke(key, new Invocation("DEL", [key.Key.Memory]), reply => reply, cancelled), done => done.Problem);
        return await Write(bucket, entry);
    }

    private Task<bool> Restore(BucketDefinition bucket, ImportEntry entry) =>
        Restore(bucket.Name, new RestoreBatch([KeyOf(bucket, entry)], !keepsExisting));

    private async Task<bool> Restore(BucketName bucket, RestoreBatch batch)
    {
        var result = await retries.Until(
            () => client.Restore(bucket, batch, cancelled), written => written.Fate is null ? written.Problem : "");
        return result.Fate != RestoreOutcome.Kept;
    }
}

/// <summary>What has happened to a key since an import began.</summary>
internal enum KeyHistory
{
    Unchanged,

    /// <summary>The import or a client has written it.</summary>
    Written,

    /// <summary>It was written or deleted, and has no value now.</summary>
    Deleted,

    /// <summary>There is no trace of it. It was never written, or it was deleted and its tombstone has been reaped.</summary>
    Absent,

    /// <summary>Its bucket does not record when a key was written.</summary>
    Unknown,
}

using System.Runtime.CompilerServices;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Server.Scripts;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// Scans the databases of a connection into an RDB file. Keys are read only as fast as the client takes the chunks. A read that
/// keeps failing ends the connection with an <see cref="IOException"/>, because the protocol has no error inside a file.
/// </summary>
internal sealed class RdbTransfer(KeySpaces spaces, RespSession session)
{
    private const int PageKeys = 1024, MaxTries = 5;

    /// <summary>The limits on the keys that are read concurrently. Their size is estimated from the previous ones.</summary>
    private const int MaxReads = 32, ReadBytes = 8 << 20;

    private readonly KeyListing _listing = new(spaces);
    private readonly BucketName[] _databases = [session.Bucket, .. Databases.Names.Take(session.DatabaseCount - 1)];
    private readonly IReadOnlySet<PartitionId>? _share = session.Share();
    private int _reads = 1;

    public static bool MayReadLibraries(Rights rights) => rights.Buckets.Matches(FunctionBucket.Name);

    /// <summary>Enumerates the file. Each chunk is valid until the next is requested.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> Chunks([EnumeratorCancellation] CancellationToken cancelled)
    {
        using var rdb = new RdbWriter(TemporaryFile.Create);
        yield return rdb.Begin(await Libraries(cancelled));
        var databases = session.SyncOptions.HasFlag(SyncOptions.FunctionsOnly) ? [] : _databases;
        foreach (var (database, bucket) in databases.Index())
        {
            await foreach (var (key, first) in FirstPages(bucket, cancelled))
            {
                using var read = first.Next is null ? null : await ReadCollection(new BucketKey(bucket, key), cancelled);
                if ((read is null ? first : read.LastPage) is not { } page) continue;
                rdb.Add(page.Type, read?.Members ?? page.Members);
                foreach (var chunk in rdb.Write(database, key.Memory, page.Type, page.Value, page.ExpiresAt))
                {
                    yield return chunk;
                    if (chunk.Length >= PayloadWriter.ChunkBytes) await LeaveEventLoop();
                }
            }
        }
        yield return rdb.End();
    }

    /// <summary>Replies and flushes complete on threads that serve other clients, which encoding and files would stall.</summary>
    private static ConfiguredTaskAwaitable LeaveEventLoop() =>
        Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private IOException Incomplete(string reason)
    {
        var message = $"The RDB file that a client requested with SYNC is incomplete. {reason}";
        session.Runtime.Failures?.Warn(message);
        return new IOException(message);
    }

    private async Task<T> Retried<T>(Func<Task<Outcome<T>>> request)
    {
        for (var tries = 1; ; tries++)
        {
            var outcome = await request();
            await LeaveEventLoop();
            if (outcome.TryGet(out var result, out var problem)) return result;
            if (tries == MaxTries) throw Incomplete(problem.Text);
        }
    }

    private async IAsyncEnumerable<(Key Key, ExportPage Page)> FirstPages(
        BucketName bucket, [EnumeratorCancellation] CancellationToken cancelled)
    {
        // Most databases are empty, and counting is cheaper than listing every partition.
        if (await Retried(() => _listing.Count(bucket, cancelled, _share)) == 0) yield break;
        for (var next = _listing.Within(_share, ScanPosition.Start); next is { } from;)
        {
            var listed = await Retried(() => _listing.Page(bucket, from, PageKeys, cancelled));
            for (var rest = listed.Keys.Where(key => key != JournalLayout.MarkerKey).ToArray(); rest.Length > 0;)
            {
                var keys = rest[..Math.Min(_reads, rest.Length)];
                var pages = await Task.WhenAll(keys.Select(key => FirstPage(new BucketKey(bucket, key), cancelled)));
                var largest = pages.Max(page => page is null ? 0 : page.Value.Length + page.Members.Sum(BytesOf));
                rest = rest[keys.Length..];
                _reads = Math.Clamp(ReadBytes / (largest + 1), 1, Math.Min(2 * _reads, MaxReads));
                foreach (var (key, page) in keys.Zip(pages))
                {
                    if (page is not null) yield return (key, page);
                }
            }
            next = _listing.Within(_share, listed.Next);
        }

        static int BytesOf(Core.Objects.Member member) => member.Name.Length + member.Value.Length;
    }

    /// <summary>As with keys, the file has only what the account may read.</summary>
    private async Task<IEnumerable<FunctionLibrary>> Libraries(CancellationToken cancelled)
    {
        if (!MayReadLibraries(session.Rights)) return [];
        var stored = new StoredFunctions(spaces);
        return (await Retried(() => stored.Read(cancelled))).Libraries;
    }

    private async Task<CollectionRead> ReadCollection(BucketKey key, CancellationToken cancelled)
    {
        for (var attempt = 1; attempt <= CollectionRead.MaxAttempts; attempt++)
        {
            var read = new CollectionRead(key.Key, spaces.Ring.Level, attempt, TemporaryFile.Create);
            try
            {
                while (read.Next is { } request) read.Take(await Run(key, request, cancelled));
                if (read.IsComplete) return read;
            }
            finally
            {
                if (!read.IsComplete) read.Dispose();
            }
        }
        throw Incomplete(
            $"The key {key.Key} of bucket {key.Bucket} changed during every attempt to read it. Stop its writers and retry.");
    }

    /// <summary>Returns null if the key no longer exists.</summary>
    private async Task<ExportPage?> FirstPage(BucketKey key, CancellationToken cancelled) =>
        ExportPage.Read(await Run(key, ExportPage.Ask(key.Key, after: null), cancelled));

    private async Task<Reply> Run(BucketKey key, Invocation invocation, CancellationToken cancelled)
    {
        var command = (KeyCommand)CommandTable.Find(invocation.Name)!.Parse(new Arguments(invocation));
        var reply = await Retried(async () => spaces.Of(key.Bucket).TryGet(out var space, out var problem)
            ? await space.Run(key, command, invocation, cancelled)
            : problem);
        return reply is Reply.Error error ? throw Incomplete(error.Text) : reply;
    }
}

using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Redis.Server.Scripts;

/// <summary>
/// The cluster's function libraries. They are one value in an internal bucket, and so are replicated, moved and repaired like any
/// other. A second key holds that value's SHA-1; a call reads only that key unless it has changed. Thread-safe.
/// </summary>
internal sealed class StoredFunctions(KeySpaces spaces)
{
    private const int MaxTries = 32;

    private static readonly BucketKey All = FunctionBucket.Libraries, Digest = FunctionBucket.Digest;

    private static readonly byte[] Swap = """
        if redis.sha1hex(redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end
        if ARGV[2] == '' then redis.call('DEL', KEYS[1], KEYS[2])
        else redis.call('MSET', KEYS[1], ARGV[2], KEYS[2], redis.sha1hex(ARGV[2])) end
        return 1
        """u8.ToArray();

    private static readonly Problem Damaged = Problem.Wrong(
        $"something other than FUNCTION has written to bucket '{All.Bucket}'. Nothing was done. "
        + "Send FUNCTION FLUSH, and load the libraries again.");

    private readonly Lock _gate = new();
    private Task<Problem?>? _creation;
    private volatile Known? _known;

    private BucketDefinition? Bucket => spaces.Ring.Buckets.Find(FunctionBucket.Name);

    public async Task<Outcome<FunctionCatalogue>> Read(CancellationToken cancelled)
    {
        if (!(await Read(Digest, cancelled)).TryGet(out var digest, out var problem)) return problem;
        if (_known is { } known && digest.Span.SequenceEqual(known.Digest)) return known.Catalogue;
        if (!(await Read(All, cancelled)).TryGet(out var bytes, out problem)) return problem;
        if (CatalogueOf(bytes) is not { } catalogue) return Damaged;
        _known = new Known(DigestOf(bytes), catalogue);
        return catalogue;
    }

    /// <summary>
    /// Applies <paramref name="change"/> to the libraries, or to an empty set if <paramref name="again"/> is true, and stores the
    /// result. Returns null on success.
    /// </summary>
    public async Task<Problem?> Change(
        bool again, Func<IReadOnlyCollection<FunctionLibrary>, Outcome<FunctionLibrary[]>> change, CancellationToken cancelled)
    {
        for (var i = 0; i < MaxTries; i++)
        {
            if (!(await Read(All, cancelled)).TryGet(out var before, out var problem)) return problem;
            if (CatalogueOf(again ? default : before) is not { } found) return Damaged;
            if (!change(found.Libraries).TryGet(out var libraries, out problem)) return problem;
            if (libraries.Length == 0 && Bucket is null) return null;
            if (FunctionCatalogue.Make(libraries, out var made) is { } twice) return Problem.Wrong(twice.Text);
            // The keys go with the last library, because a restore keeps keys that exist.
            var after = libraries.Length == 0 ? ReadOnlyMemory<byte>.Empty : made.ToBytes();
            if (!(await TrySwap(before, after, cancelled)).TryGet(out var isDone, out problem) || isDone) return problem;
        }
        return new Problem(
            "TRYAGAIN", "other clients changed the libraries concurrently on every attempt; nothing was changed, try again");
    }

    private async Task<Outcome<bool>> TrySwap(
        ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after, CancellationToken cancelled)
    {
        if (spaces.Gateway.MaxValueBytes is var most && after.Length > most)
            return Problem.Wrong(
                $"the libraries would have {after.Length} bytes, "
                + $"and the limit is {most} (kv-store.limits.value-bytes); nothing was changed");
        // Another node may create it at the same time.
        var refused = Bucket is null ? await CreateBucket().WaitAsync(cancelled) : null;
        if (Bucket is null)
            return new Problem("TRYAGAIN", $"no library was loaded, since their bucket could not be created: {refused?.Text}");
        var swap = new Invocation(
            "EVAL", [Swap, ArgumentParser.OfInteger(2), All.Key.Memory, Digest.Key.Memory, DigestOf(before), after]);
        var reply = await spaces.Gateway.RunInternal(All, swap, cancelled);
        if (!Problems.OfCommand(reply, onlyReads: false).TryGet(out var answer, out var problem)) return problem;
        return answer is Reply.Error error ? new Problem(error.Code, error.Text) : answer == Reply.One;
    }

    /// <summary>Concurrent clients share one attempt, because a node refuses a ring change while it proposes another.</summary>
    private Task<Problem?> CreateBucket()
    {
        lock (_gate)
        {
            if (_creation is not { IsCompleted: false })
                _creation = spaces.Changes.Make(FunctionBucket.CreationIn(spaces.Ring.Buckets), CancellationToken.None);
            return _creation;
        }
    }

    private async Task<Outcome<ReadOnlyMemory<byte>>> Read(BucketKey key, CancellationToken cancelled)
    {
        if (!spaces.Of(key.Bucket).TryGet(out var space, out _)) return ReadOnlyMemory<byte>.Empty;
        return (await space.Read(key, cancelled)).TryGet(out var held, out var problem) ? held.Bytes : problem;
    }

    private static FunctionCatalogue? CatalogueOf(ReadOnlyMemory<byte> bytes) =>
        bytes.IsEmpty ? FunctionCatalogue.Empty : FunctionCatalogue.Read(bytes);

    private static byte[] DigestOf(ReadOnlyMemory<byte> bytes) => Encoding.ASCII.GetBytes(ScriptSource.DigestOf(bytes.Span));

    private sealed record Known(byte[] Digest, FunctionCatalogue Catalogue);
}

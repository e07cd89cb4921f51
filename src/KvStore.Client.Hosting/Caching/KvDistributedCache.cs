using System.Buffers;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.Hosting;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Expiries;
using KvStore.Transport;
using KvStore.Wire;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client.Hosting.Caching;

/// <summary>
/// A distributed cache in one bucket. Each entry is a key whose value begins with a <see cref="CacheHeader"/>. A failed request
/// throws <see cref="KvException"/>. Thread-safe.
/// <para>Invariants: (1) no entry is returned after its absolute expiry; (2) a refresh never shortens a key's life, and never
/// writes its value, so it cannot undo a concurrent write or removal.</para>
/// </summary>
internal sealed class KvDistributedCache(KvClient client, KvStoreCacheOptions settings) : IBufferDistributedCache
{
    /// <summary>The time in which a request that has timed out can report the cause.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    private readonly BucketName _bucket =
        CheckedArguments.BucketOf(settings.Bucket, $"{nameof(KvStoreCacheOptions)}.{nameof(settings.Bucket)}");

    private readonly string _prefix = settings.KeyPrefix;

    public byte[]? Get(string key) => Block(token => GetAsync(key, token)).Result;

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        CallerContext.Without(async () => (await Read(NameOf(key), token))?.ToArray());

    public bool TryGet(string key, IBufferWriter<byte> destination) =>
        Block(token => TryGetAsync(key, destination, token).AsTask()).Result;

    public ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return new ValueTask<bool>(CallerContext.Without(async () =>
        {
            if (await Read(NameOf(key), token) is not { } value) return false;
            destination.Write(value.Span);
            return true;
        }));
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Block(token => SetAsync(key, value, options, token), writes: true);

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        Block(token => SetAsync(key, value, options, token).AsTask(), writes: true);

    public ValueTask SetAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var name = NameOf(key);
        var entry = EntryOf(value);
        return new ValueTask(CallerContext.Without(async () =>
        {
            var now = (await client.GetTimeAsync(token)).ToUnixTimeMilliseconds();
            var header = CacheHeader.Of(options, now);
            header.Write(entry);
            var command = header.TimeToLive(now) is { } life
                ? ObjectCalls.Of("SET", name.Key, entry, ObjectCalls.Word("PX"), ArgumentParser.OfInteger(life))
                : ObjectCalls.Of("SET", name.Key, entry);
            await Write(name, command, token);
        }));
    }

    public void Refresh(string key) => Block(token => RefreshAsync(key, token), writes: true);

    public Task RefreshAsync(string key, CancellationToken token = default) => CallerContext.Without(async () =>
    {
        var name = NameOf(key);
        var readHeader = ObjectCalls.Of(
            "GETRANGE", name.Key, ArgumentParser.OfInteger(0), ArgumentParser.OfInteger(CacheHeader.Length - 1));
        if (await Fetch(name, readHeader, token) is not { } start)
        {
            await ReadOfRedisProvider(name, token);
            return;
        }
        if (CacheHeader.Read(start.Span) is not { Sliding: > 0 } header) return;
        var life = header.TimeToLive(client.WallMilliseconds);
        if (life > 0) (await Extend(name, start, life.Value, token)).ValueOrThrow();
    });

    public void Remove(string key) => Block(token => RemoveAsync(key, token), writes: true);

    public Task RemoveAsync(string key, CancellationToken token = default) => CallerContext.Without(async () =>
    {
        var name = NameOf(key);
        await Write(name, ObjectCalls.Of("DEL", name.Key), token);
    });

    /// <summary>Runs a call on this thread. Returns its task if it has succeeded, and throws otherwise.</summary>
    private TTask Block<TTask>(Func<CancellationToken, TTask> call, bool writes = false)
        where TTask : Task
    {
        var ended = BlockingCall.Run(call, client.Options.RequestTimeout + Grace);
        if (ended.IsCanceled)
            throw ResultExtensions.Failure(
                writes ? WriteStatus.Unknown : WriteStatus.NotDone,
                $"No reply arrived in time. {(writes ? "The change may have been applied" : "Nothing was changed")}. "
                + "Check the cluster, and whether this program's thread pool is exhausted.");
        ended.GetAwaiter().GetResult();
        return ended;
    }

    private BucketKey NameOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new BucketKey(_bucket, CheckedArguments.KeyOf(_prefix + key, nameof(key)));
    }

    /// <summary>
    /// Copies the value behind room for its header. The caller may reuse its buffer while a canceled request waits to be sent.
    /// </summary>
    private byte[] EntryOf(ReadOnlySequence<byte> value)
    {
        var limit = client.MaxValueBytes - CacheHeader.Length;
        if (value.Length > limit)
            throw new ArgumentException(
                $"The value has {value.Length} bytes, and a cache entry has at most {limit}. Nothing was written. "
                + "Cache less, or raise KvClientOptions.MaxValueBytes and the nodes' limit.",
                nameof(value));
        var entry = new byte[CacheHeader.Length + value.Length];
        value.CopyTo(entry.AsSpan(CacheHeader.Length));
        return entry;
    }

    /// <summary>A node must say so. The client's ring also lacks the buckets that its account may not use.</summary>
    private static bool LacksBucket(ObjectResult<Reply> result) =>
        result.Status == ObjectStatus.NotDone && BadRequestCodec.KindOf(result.Problem) == BadRequestKind.NoBucket;

    /// <summary>
    /// Creates a missing bucket, even for a removal. A node that is cut off may not know a new bucket, and a removal that
    /// believed it would succeed and leave the entry.
    /// </summary>
    private async Task Write(BucketKey name, Invocation command, CancellationToken cancelled)
    {
        var result = await client.Invoke(name, command, cancelled);
        if (LacksBucket(result))
        {
            var bucket = await client.FindBucket(_bucket, cancelled);
            if (bucket is null) await client.EnsureBucket(_bucket, BucketPolicy.LastWriterWins, cancelled);
            result = await client.Invoke(name, command, cancelled);
        }
        result.ValueOrThrow();
    }

    /// <summary>Returns an entry's value, or null for a miss, and renews its sliding expiry.</summary>
    private async Task<ReadOnlyMemory<byte>?> Read(BucketKey name, CancellationToken cancelled)
    {
        if (await Fetch(name, ObjectCalls.Of("GET", name.Key), cancelled) is not { } entry)
            return await ReadOfRedisProvider(name, cancelled);
        if (CacheHeader.Read(entry.Span) is not { } header) return null;
        var life = header.TimeToLive(client.WallMilliseconds);
        // A renewal that was delayed may have extended the key beyond the absolute expiry.
        if (life <= 0) return null;
        // The value is valid even if this fails, and the client logs the failure.
        if (header.Sliding > 0) await Extend(name, entry[..CacheHeader.Length], life!.Value, cancelled);
        return entry[CacheHeader.Length..];
    }

    /// <summary>As <see cref="Read"/>, for a key that holds a collection. Its own expiry decides whether it has ended.</summary>
    private async Task<ReadOnlyMemory<byte>?> ReadOfRedisProvider(BucketKey name, CancellationToken cancelled)
    {
        var result = await client.Invoke(name, RedisProviderEntry.ReadOf(name.Key), cancelled);
        if (result.Status == ObjectStatus.WrongType || RedisProviderEntry.In(result.ValueOrThrow()) is not { } entry) return null;
        var life = entry.Header.TimeToLive(client.WallMilliseconds);
        if (entry.Header.Sliding > 0 && life > 0) await client.Invoke(name, Postponement(name.Key, life.Value), cancelled);
        return entry.Value;
    }

    /// <summary>Returns no bytes if the bucket or key is missing, and null if the key holds a collection.</summary>
    private async Task<ReadOnlyMemory<byte>?> Fetch(BucketKey name, Invocation read, CancellationToken cancelled)
    {
        var result = await client.Invoke(name, read, cancelled);
        if (result.Status == ObjectStatus.WrongType) return null;
        var isMissing = LacksBucket(result) || ObjectCalls.IsNothing(result.ValueOrThrow());
        return isMissing ? ReadOnlyMemory<byte>.Empty : ObjectCalls.Bytes(result.Value);
    }

    private static Invocation Postponement(Key key, long milliseconds) =>
        ObjectCalls.Of("PEXPIRE", key, ArgumentParser.OfInteger(milliseconds), ObjectCalls.Word("GT"));

    /// <summary>Postpones an entry's expiry, unless an entry with another header has replaced it since the read.</summary>
    private async Task<ObjectResult<Reply>> Extend(
        BucketKey name, ReadOnlyMemory<byte> header, long milliseconds, CancellationToken cancelled)
    {
        var ring = await client.RequireRing(isFresh: false, cancelled);
        var command = Version7.RenewsConditionally(ring.Level)
            ? RenewIf.Of(name.Key.Memory, header, milliseconds)
            : Postponement(name.Key, milliseconds);
        return await client.Invoke(name, command, cancelled);
    }
}

using System.Diagnostics.CodeAnalysis;
using KvStore.Client.Feeds;
using KvStore.Client.Requests;
using KvStore.Client.Typed;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Transactions;
using KvStore.Transport;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client;

/// <inheritdoc cref="IBucket{T}"/>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
public sealed class Bucket<T> : IBucket<T>
{
    private readonly KvClient _client;
    private readonly BucketKeys _keys;
    private readonly TypedKeys<T> _values;
    private readonly BucketOptions<T> _options;

    internal Bucket(KvClient client, BucketName name, BucketOptions<T> options)
    {
        if (options.TimeToLive <= TimeSpan.Zero || options.ConflictTimeout < TimeSpan.Zero)
            throw new ArgumentException(
                "TimeToLive must be above zero, and ConflictTimeout must not be negative.", nameof(options));
        _client = client;
        _keys = new BucketKeys(client, name);
        _values = new TypedKeys<T>(_keys, options);
        _options = options;
    }

    /// <inheritdoc/>
    public string Name => _keys.Name.Value;

    /// <inheritdoc/>
    public Task<T?> GetAsync(string key, CancellationToken cancellationToken = default) =>
        CallerContext.Without(async () => (await _values.Read(KeyOf(key), ReadPurpose.Value, cancellationToken)).Value);

    /// <inheritdoc/>
    public Task<(bool Found, T? Value)> TryGetAsync(string key, CancellationToken cancellationToken = default) =>
        CallerContext.Without(async () =>
        {
            var (value, stored) = await _values.Read(KeyOf(key), ReadPurpose.Value, cancellationToken);
            return (stored.State.Exists, value);
        });

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<string, T>> GetManyAsync(
        IEnumerable<string> keys, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(keys);
        var names = keys.Distinct().Select(key => (Text: key, Key: KeyOf(key, nameof(keys)))).ToList();
        KvClient.CheckBatchSize(names.Count, nameof(keys));
        return CallerContext.Without(Read);

        async Task<IReadOnlyDictionary<string, T>> Read()
        {
            // Otherwise each read of a missing bucket would ask a node for the ring.
            await _keys.Definition(cancellationToken);
            var reads = await Task.WhenAll(names.Select(name => _values.Read(name.Key, ReadPurpose.Value, cancellationToken)));
            return names.Zip(reads)
                .Where(pair => pair.Second.Stored.State.Exists)
                .ToDictionary(pair => pair.First.Text, pair => pair.Second.Value!);
        }
    }

    /// <inheritdoc/>
    public Task SetAsync(string key, T value, CancellationToken cancellationToken = default) =>
        SetAsync(key, value, expiry: default, cancellationToken);

    /// <inheritdoc/>
    public Task SetAsync(string key, T value, KeyExpiry expiry, CancellationToken cancellationToken = default)
    {
        KeyExpiry.Check(expiry);
        return CallerContext.Without(() => Write(KeyOf(key), _values.WriteOf(value, expiry), cancellationToken));
    }

    /// <inheritdoc/>
    public Task<Versioned<T>> ReadAsync(string key, CancellationToken cancellationToken = default)
    {
        RequireMerge();
        var name = KeyOf(key);
        return CallerContext.Without(async () =>
        {
            var (value, stored) = await _values.Read(name, ReadPurpose.Edit, cancellationToken);
            return new Versioned<T>
            {
                Found = stored.State.Exists,
                Value = value,
                Context = stored.Context,
                ExpiresAt = KeyDescription.ExpiryOf(stored.ExpiresAt),
            };
        });
    }

    /// <inheritdoc/>
    public Task WriteAsync(
        string key, T value, CausalToken context, KeyExpiry expiry = default, CancellationToken cancellationToken = default)
    {
        RequireMerge();
        KeyExpiry.Check(expiry);
        if (expiry.IsKept)
            throw new ArgumentException(
                "Each sibling has its own expiry, so none can be kept. Nothing was written. Pass the ExpiresAt of the read.",
                nameof(expiry));
        var name = KeyOf(key);
        var bytes = _values.Serialize(value);
        var life = expiry.ExpiresAt is null ? expiry.TimeToLive ?? _options.TimeToLive : null;
        return CallerContext.Without(async () =>
        {
            await _values.CheckMerge(cancellationToken);
            var now = await _client.GetTimeAsync(cancellationToken);
            var expiresAt = life > DateTimeOffset.MaxValue - now ? DateTimeOffset.MaxValue : now + life;
            var options = new PutOptions { Bucket = _keys.Name, ExpiresAt = expiry.ExpiresAt ?? expiresAt, TimeToLive = life };
            (await _client.PutAsync(name, bytes, context, options, cancellationToken)).EnsureDone();
        });
    }

    /// <inheritdoc/>
    public Task<IncrementOutcome> IncrementAsync(
        string key, long amount = 1, IncrementOptions? options = null, CancellationToken cancellationToken = default)
    {
        var name = KeyOf(key);
        var command = TypedIncrement.CommandOf(name, amount, options, _options);
        return CallerContext.Without(async () =>
        {
            await _values.CheckMerge(cancellationToken);
            return TypedIncrement.OutcomeOf(await _keys.Run(name, command, cancellationToken), amount, options);
        });
    }

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string key, CancellationToken cancellationToken = default) => CallerContext.Without(
        async () => ObjectCalls.Number(await Write(KeyOf(key), new TypedWrite(Value: null), cancellationToken)) > 0);

    /// <inheritdoc/>
    public Task<T> UpdateAsync(string key, Func<T?, T> update, CancellationToken cancellationToken = default) =>
        UpdateAsync(key, update, expiry: default, cancellationToken);

    /// <inheritdoc/>
    public Task<T> UpdateAsync(string key, Func<T?, T> update, KeyExpiry expiry, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        KeyExpiry.Check(expiry);
        return CallerContext.Without(async () =>
        {
            T value = default!;
            await Transact(Update, cancellationToken);
            return value;

            async Task Update(KvTransaction transaction)
            {
                value = update(await transaction.GetAsync(key, _options));
                transaction.Write(key, _values.WriteOf(value, expiry, nameof(update)));
            }
        });
    }

    /// <inheritdoc/>
    public Task TransactAsync(Func<IBucketTransaction<T>, Task> body, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        return CallerContext.Without(
            () => Transact(transaction => body(new BucketTransaction<T>(transaction, _options)), cancellationToken));
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<string> ListKeysAsync(string prefix = "", CancellationToken cancellationToken = default)
    {
        var listing = new PrefixListing(_keys, BytesOf(prefix));
        return new ContextFreeEnumerable<string>(listing.After(after: null, cancellationToken).Select(listing.TextOf));
    }

    /// <inheritdoc/>
    public Task<BucketPage<T>> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new ListOptions();
        if (options.Limit is < 1 or > KvClient.MaxBatch)
            throw new ArgumentException($"Limit must be 1 to {KvClient.MaxBatch}. Nothing was sent.", nameof(options));
        Token? after = options.Cursor is null ? null
            : PrefixListing.TryParseCursor(options.Cursor, out var last) ? last
            : throw new ArgumentException("Cursor is not that of an earlier page. Nothing was sent.", nameof(options));
        var listing = new PrefixListing(_keys, BytesOf(options.Prefix, nameof(options)));
        return CallerContext.Without(async () =>
        {
            var (keys, cursor) = await listing.Page(after, options.Limit, cancellationToken);
            var page = new BucketPage<T> { Keys = keys.ConvertAll(listing.TextOf), Cursor = cursor };
            return options.IncludesValues ? page with { Values = await ValuesOf(page.Keys, cancellationToken) } : page;
        });
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<KeyChange> WatchAsync(string key, CancellationToken cancellationToken = default) =>
        _client.WatchAsync(KeyOf(key), _keys.Name, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<KeyChange> WatchPrefixAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        _client.WatchPrefixAsync(BytesOf(prefix), _keys.Name, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<FeedBatch<T>> ReadChangesAsync(string reader, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(reader);
        return ReadChangesAsync(new FeedOptions { Reader = reader }, cancellationToken);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<FeedBatch<T>> ReadChangesAsync(FeedOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Reader is { } name && FeedRequest.ProblemOfReader(name) is { } problem)
            throw new ArgumentException($"{problem} Nothing was sent.", nameof(options));
        var feed = new TypedFeed<T>(_client, _keys.Name, _values, options);
        return new ContextFreeEnumerable<FeedBatch<T>>(feed.Batches(cancellationToken));
    }

    /// <summary>Leaves out the keys that hold collections, which a listing finds too.</summary>
    private async Task<IReadOnlyDictionary<string, T>> ValuesOf(IReadOnlyList<string> listed, CancellationToken cancelled)
    {
        await _values.CheckMerge(cancelled);
        var reads = await Task.WhenAll(listed.Select(ReadUnlessCollection));
        return listed.Zip(reads)
            .Where(pair => pair.Second is { State.Exists: true })
            .ToDictionary(pair => pair.First, pair => _values.ValueOf(KeyOf(pair.First), pair.Second!.Siblings)!);

        async Task<StoredValues?> ReadUnlessCollection(string key)
        {
            try
            {
                return await _keys.Read(KeyOf(key), ReadPurpose.Value, cancelled);
            }
            catch (KvException failure) when (failure.Status == WriteStatus.WrongType)
            {
                return null;
            }
        }
    }

    /// <summary>Otherwise a read would show only the later of two edits, and its context would cover both.</summary>
    private void RequireMerge()
    {
        if (_options.Merge is null)
            throw new InvalidOperationException(
                "ReadAsync and WriteAsync need BucketOptions.Merge, to combine concurrent edits. Nothing was sent. "
                + "Set it, or use UpdateAsync.");
    }

    private async Task<Reply> Write(Key key, TypedWrite write, CancellationToken cancelled)
    {
        await _values.CheckMerge(cancelled);
        var commands = write.CommandsFor(key);
        return await _keys.Run(key, commands is [var only] ? only : Transaction.Of([], commands), cancelled);
    }

    private async Task Transact(Func<KvTransaction, Task> body, CancellationToken cancelled)
    {
        await _values.CheckMerge(cancelled);
        await KvTransaction.Repeat(_keys, body, _options.ConflictTimeout, cancelled);
    }
}

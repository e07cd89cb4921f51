using System.Diagnostics.CodeAnalysis;
using KvStore.Client.Requests;
using KvStore.Client.Typed;
using KvStore.Core.Identity;
using KvStore.Redis.Commands.Calls;
using KvStore.Transport;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client;

/// <inheritdoc cref="IBucket{T}"/>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
public sealed class Bucket<T> : IBucket<T>
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(100);

    private readonly KvClient _client;
    private readonly TypedKeys<T> _keys;
    private readonly TimeSpan _conflictTimeout;

    internal Bucket(KvClient client, BucketName name, BucketOptions<T> options)
    {
        if (options.TimeToLive <= TimeSpan.Zero || options.ConflictTimeout < TimeSpan.Zero)
            throw new ArgumentException(
                "TimeToLive must be above zero, and ConflictTimeout must not be negative.", nameof(options));
        _client = client;
        _keys = new TypedKeys<T>(client, name, options);
        _conflictTimeout = options.ConflictTimeout;
    }

    /// <inheritdoc/>
    public string Name => _keys.Bucket.Value;

    /// <inheritdoc/>
    public Task<T?> GetAsync(string key, CancellationToken cancellationToken = default) =>
        CallerContext.Without(async () => (await TryGetAsync(key, cancellationToken)).Value);

    /// <inheritdoc/>
    public Task<(bool Found, T? Value)> TryGetAsync(string key, CancellationToken cancellationToken = default) =>
        CallerContext.Without(async () =>
        {
            var (value, state) = await _keys.Read(KeyOf(key), repairs: false, cancellationToken);
            return (state.Exists, value);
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
            var reads = await Task.WhenAll(names.Select(name => _keys.Read(name.Key, repairs: false, cancellationToken)));
            return names.Zip(reads)
                .Where(pair => pair.Second.State.Exists)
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
        return CallerContext.Without(
            () => _keys.Write(KeyOf(key), new TypedWrite(_keys.Serialize(value), expiry), cancellationToken));
    }

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string key, CancellationToken cancellationToken = default) => CallerContext.Without(
        async () => ObjectCalls.Number(await _keys.Write(KeyOf(key), new TypedWrite(Value: null), cancellationToken)) > 0);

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

            async Task Update(BucketTransaction<T> transaction)
            {
                value = update(await transaction.GetAsync(key));
                transaction.PutSerialized(key, _keys.Serialize(value, nameof(update)), expiry);
            }
        });
    }

    /// <inheritdoc/>
    public Task TransactAsync(Func<IBucketTransaction<T>, Task> body, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        return CallerContext.Without(() => Transact(body, cancellationToken));
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<string> ListKeysAsync(string prefix = "", CancellationToken cancellationToken = default)
    {
        var start = BytesOf(prefix);
        return new ContextFreeEnumerable<string>(
            _keys.List(cancellationToken).Where(key => key.Span.StartsWith(start)).Select(_keys.TextOf));
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<KeyChange> WatchAsync(string key, CancellationToken cancellationToken = default) =>
        _client.WatchAsync(KeyOf(key), _keys.Bucket, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<KeyChange> WatchPrefixAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        _client.WatchPrefixAsync(BytesOf(prefix), _keys.Bucket, cancellationToken);

    private async Task Transact(Func<BucketTransaction<T>, Task> body, CancellationToken cancelled)
    {
        var deadline = _client.Now + _conflictTimeout;
        var pause = TimeSpan.Zero;
        while (!await new BucketTransaction<T>(_keys, repairs: pause > TimeSpan.Zero, cancelled).Run(body))
        {
            if (_client.Now >= deadline)
                throw ResultExtensions.Failure(
                    WriteStatus.Mismatch,
                    $"Other writers kept changing the keys for {_conflictTimeout.TotalSeconds:0.###} s. Nothing was changed. "
                    + "Try again, or raise BucketOptions.ConflictTimeout.");
            pause = pause >= LongestPause ? LongestPause : pause * 2 + TimeSpan.FromMilliseconds(2);
            await _client.Pause(pause, cancelled);
        }
    }
}

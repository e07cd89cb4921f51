using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client;

/// <summary>
/// A handle to a bucket with the policy <c>strong</c>, whose keys are linearizable. An operation takes effect atomically between
/// its call and its return, and only once however often it is retried. It needs a majority of the key's replicas. Created by
/// <see cref="KvClient.Strong"/>. Thread-safe.
/// <example><code>
/// var locks = client.Strong(BucketName.Create("locks"));
/// var door = await locks.GetAsync("door");
/// if (door is { IsDone: true, Data: null }) // The status is Mismatch if another client writes first.
///     Console.WriteLine((await locks.CompareAndSetAsync("door", door.Version, "anna")).Status);
/// </code></example>
/// </summary>
public sealed class StrongBucket : IStrongBucket
{
    private readonly KvClient _client;

    internal StrongBucket(KvClient client, BucketName name)
    {
        _client = client;
        Name = name;
    }

    /// <summary>The bucket's name.</summary>
    public BucketName Name { get; }

    /// <summary>Reads a key.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<StrongResult> GetAsync(Key key, CancellationToken cancellationToken = default) =>
        _client.Do(Name, key, new StrongOperation.Get(), cancellationToken);

    /// <summary>Reads a key given as a string.</summary>
    /// <inheritdoc cref="GetAsync(Key, CancellationToken)"/>
    public Task<StrongResult> GetAsync(string key, CancellationToken cancellationToken = default) =>
        GetAsync(KeyOf(key), cancellationToken);

    /// <summary>Writes a value unconditionally.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="value">At most <see cref="KvClientOptions.MaxValueBytes"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still take effect.</param>
    /// <exception cref="ArgumentException">The key or the value is too large. Nothing was sent.</exception>
    public Task<StrongResult> PutAsync(Key key, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default) =>
        _client.Do(Name, key, new StrongOperation.Put(_client.Checked(value)), cancellationToken);

    /// <summary>Writes a string value under a string key, both encoded as UTF-8.</summary>
    /// <inheritdoc cref="PutAsync(Key, ReadOnlyMemory{byte}, CancellationToken)"/>
    public Task<StrongResult> PutAsync(string key, string value, CancellationToken cancellationToken = default) =>
        PutAsync(KeyOf(key), BytesOf(value), cancellationToken);

    /// <summary>
    /// Writes a value with the given conditions and expiry. To take a lock, write a key with
    /// <see cref="StrongPutOptions.OnlyIfAbsent"/> and an expiry.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="value">At most <see cref="KvClientOptions.MaxValueBytes"/>.</param>
    /// <param name="options">The conditions and expiry. If a condition fails, the result is a mismatch with the current
    /// value.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still take effect.</param>
    /// <exception cref="ArgumentException">The key or the value is too large, or the options exclude each other. Nothing was
    /// sent.</exception>
    public Task<StrongResult> WriteAsync(
        Key key, ReadOnlyMemory<byte> value, StrongPutOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options is { OnlyIfAbsent: true, ExpectedVersion: not null })
            throw new ArgumentException(
                "OnlyIfAbsent and ExpectedVersion are mutually exclusive. Nothing was sent.", nameof(options));
        var bytes = _client.Checked(value);
        StrongOperation command = options switch
        {
            { OnlyIfAbsent: true } => new StrongOperation.CompareAndSet(new StrongExpectation.IsAbsent(), bytes),
            { ExpectedVersion: { } version } => Swap(version, bytes),
            _ => new StrongOperation.Put(bytes),
        };
        // 0 means no expiry, so a time at or before 1970 is sent as 1, which has already passed.
        var expiresAt = options.ExpiresAt is { } at ? Math.Max(1, at.ToUnixTimeMilliseconds()) : 0;
        var hasRelativeExpiry = options.TimeToLive is not null;
        return _client.Do(Name, key, command with { ExpiresAt = expiresAt }, hasRelativeExpiry, cancellationToken);
    }

    /// <summary>Writes a value only if the key has the expected version.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="expectedVersion">The <see cref="StrongResult.Version"/> of an earlier result; 0 for a key that was never
    /// written.</param>
    /// <param name="value">At most <see cref="KvClientOptions.MaxValueBytes"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still take effect.</param>
    /// <exception cref="ArgumentException">The key or the value is too large. Nothing was sent.</exception>
    public Task<StrongResult> CompareAndSetAsync(
        Key key, ulong expectedVersion, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default) =>
        _client.Do(Name, key, Swap(expectedVersion, _client.Checked(value)), cancellationToken);

    /// <summary>Writes a string value only if a string key has the expected version. Both are encoded as UTF-8.</summary>
    /// <inheritdoc cref="CompareAndSetAsync(Key, ulong, ReadOnlyMemory{byte}, CancellationToken)"/>
    public Task<StrongResult> CompareAndSetAsync(
        string key, ulong expectedVersion, string value, CancellationToken cancellationToken = default) =>
        CompareAndSetAsync(KeyOf(key), expectedVersion, BytesOf(value), cancellationToken);

    /// <summary>Deletes a key. Its version keeps increasing.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="expectedVersion">The version that the key must have; null deletes it unconditionally, whatever its
    /// type.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still take effect.</param>
    public Task<StrongResult> DeleteAsync(
        Key key, ulong? expectedVersion = null, CancellationToken cancellationToken = default) =>
        expectedVersion is { } version
            ? _client.Do(Name, key, Swap(version, value: null), cancellationToken)
            : _client.DeleteStrong(Name, key, cancellationToken);

    /// <summary>Deletes a key given as a string.</summary>
    /// <inheritdoc cref="DeleteAsync(Key, ulong?, CancellationToken)"/>
    public Task<StrongResult> DeleteAsync(
        string key, ulong? expectedVersion = null, CancellationToken cancellationToken = default) =>
        DeleteAsync(KeyOf(key), expectedVersion, cancellationToken);

    private static StrongOperation.CompareAndSet Swap(ulong version, ReadOnlyMemory<byte>? value) =>
        new(new StrongExpectation.HasVersion(version), value);
}

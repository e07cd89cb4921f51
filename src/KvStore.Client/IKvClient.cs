using System.Text.Json;
using KvStore.Core.Buckets;

namespace KvStore.Client;

/// <summary>
/// What an application does with the data in a <see cref="KvClient"/>, for dependency injection and mocks. Typed buckets and
/// locks throw <see cref="KvException"/> when a request fails, and the other members return the failure as a result. A class that
/// implements this interface may leave out those other members, which then throw <see cref="NotSupportedException"/>.
/// </summary>
public partial interface IKvClient
{
    /// <summary>Returns a typed handle to a bucket of any policy. No request is sent until it is used.</summary>
    /// <param name="name">The bucket's name. Every cluster has the bucket "default".</param>
    /// <param name="options">The serializer, merge function and time to live; null for the defaults.</param>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    IBucket<T> Bucket<T>(string name = "default", BucketOptions<T>? options = null);

    /// <summary>Returns a typed handle to a table of documents. No request is sent until it is used.</summary>
    /// <param name="name">The table's name.</param>
    /// <param name="options">The conversion to JSON; null for <see cref="JsonSerializerOptions.Default"/>.</param>
    ITable<T> Table<T>(string name, JsonSerializerOptions? options = null)
        where T : class => throw NotImplementedMember.Of(this);

    /// <summary>Creates a bucket unless it exists. Any number of programs may call it at the same time.</summary>
    /// <param name="name">The bucket's name.</param>
    /// <param name="policy">The handling of concurrent writes.</param>
    /// <param name="cancellationToken">Cancels the wait. The bucket may still be created.</param>
    /// <exception cref="KvException">The bucket has another policy, or could not be created.</exception>
    Task EnsureBucketAsync(
        string name, BucketPolicy policy = BucketPolicy.Siblings, CancellationToken cancellationToken = default);

    /// <summary>Like <see cref="EnsureBucketAsync"/>, with the policy <c>strong</c>.</summary>
    Task EnsureStrongBucketAsync(string name, CancellationToken cancellationToken = default) =>
        EnsureBucketAsync(name, BucketPolicy.Strong, cancellationToken);

    /// <summary>
    /// Reads and writes keys of one bucket atomically. They may hold values of any types, and collections. It is faster if they
    /// share a hash tag.
    /// </summary>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="body">Runs again, for up to 30 s, if a key that it has read has changed meanwhile. If it throws, nothing is
    /// written.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be committed.</param>
    /// <exception cref="KvException">A request has failed.</exception>
    Task TransactAsync(string bucket, Func<IKvTransaction, Task> body, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <summary>Runs a Redis command on keys, such as <c>XADD</c> or <c>EVAL</c>.</summary>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="command">The command's name, in any letter case.</param>
    /// <param name="arguments">Its arguments: strings, bytes or numbers.</param>
    /// <exception cref="ArgumentException">The command is invalid, names no key, or would block. Nothing was sent.</exception>
    /// <exception cref="KvException">The request has failed, or the reply is an error.</exception>
    Task<KvReply> ExecuteAsync(string bucket, string command, params KvValue[] arguments) =>
        ExecuteAsync(bucket, command, arguments, CancellationToken.None);

    /// <inheritdoc cref="ExecuteAsync(string, string, KvValue[])"/>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="command">The command's name, in any letter case.</param>
    /// <param name="arguments">Its arguments: strings, bytes or numbers.</param>
    /// <param name="cancellationToken">Cancels the wait. The command may still run.</param>
    Task<KvReply> ExecuteAsync(
        string bucket, string command, IEnumerable<KvValue> arguments, CancellationToken cancellationToken) =>
        throw NotImplementedMember.Of(this);

    /// <summary>Waits for a lock, and holds it until the result is disposed.</summary>
    /// <param name="name">The lock's name, which is a key in <see cref="LockOptions.Bucket"/>.</param>
    /// <param name="options">The lock's options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="KvException">The cluster did not answer.</exception>
    Task<IKvLock> AcquireLockAsync(string name, LockOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Like <see cref="AcquireLockAsync"/>, but returns null if the lock is still held after a time. The lock of a holder that
    /// has died is taken only once this client has seen it unrenewed for its duration, in one call or across several.
    /// </summary>
    /// <param name="name">The lock's name.</param>
    /// <param name="wait">The time to wait; zero tries once.</param>
    /// <param name="options">The lock's options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="KvException">The cluster did not answer.</exception>
    Task<IKvLock?> TryAcquireLockAsync(
        string name, TimeSpan wait = default, LockOptions? options = null, CancellationToken cancellationToken = default);
}

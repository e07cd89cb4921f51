using System.Runtime.CompilerServices;
using KvStore.Client.Requests;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client;

/// <summary>
/// A handle to a hash, list, set or sorted set in the cluster. It holds no data and is thread-safe. The key is created with its
/// first item and deleted with its last, and a missing key reads as empty.
/// <para>Cancellation ends the wait, but a change may still be applied. An oversized argument throws
/// <see cref="ArgumentException"/>, and nothing is sent.</para>
/// </summary>
public abstract class KvObject : IKvObject
{
    private readonly KvClient _client;
    private readonly BucketKey _name;
    private readonly ObjectType _type;

    private protected KvObject(KvClient client, BucketKey name, ObjectType type)
    {
        _client = client;
        _name = name;
        _type = type;
    }

    /// <summary>The object's key.</summary>
    public Key Key => _name.Key;

    /// <summary>The object's bucket.</summary>
    public BucketName Bucket => _name.Bucket;

    /// <summary>Returns the number of items.</summary>
    public Task<ObjectResult<long>> CountAsync(CancellationToken cancellationToken = default) =>
        Call(ObjectCalls.Count(Key, _type), ObjectCalls.Number, cancellationToken);

    /// <summary>Deletes the key, whatever its type. Returns whether it existed.</summary>
    public Task<ObjectResult<bool>> DeleteAsync(CancellationToken cancellationToken = default) =>
        Call("DEL", [], IsAny, cancellationToken);

    /// <summary>Sets the key to expire after the given time, whatever its type. Returns whether the key exists.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is zero or negative.</exception>
    public Task<ObjectResult<bool>> ExpireAsync(TimeSpan after, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(after, TimeSpan.Zero);
        return Call("PEXPIRE", [ArgumentParser.OfInteger((long)Math.Ceiling(after.TotalMilliseconds))], IsAny, cancellationToken);
    }

    /// <summary>Removes the key's expiry. Returns whether it had one.</summary>
    public Task<ObjectResult<bool>> PersistAsync(CancellationToken cancellationToken = default) =>
        Call("PERSIST", [], IsAny, cancellationToken);

    private protected static bool IsAny(Reply answer) => ObjectCalls.Number(answer) > 0;

    private protected static KvValue? ValueOrNull(Reply answer) =>
        ObjectCalls.IsNothing(answer) ? default(KvValue?) : new KvValue(ObjectCalls.Bytes(answer));

    /// <summary>Checks the size of an argument.</summary>
    private protected KvValue Item(KvValue item, [CallerArgumentExpression(nameof(item))] string parameter = "") =>
        _client.Checked(item.Bytes, parameter);

    /// <summary>Checks the size of each item of an argument.</summary>
    private protected KvValue[] Items(
        IEnumerable<KvValue> items, [CallerArgumentExpression(nameof(items))] string parameter = "")
    {
        ArgumentNullException.ThrowIfNull(items, parameter);
        return [.. items.Select(item => Item(item, parameter))];
    }

    private protected Task<ObjectResult<T>> Call<T>(Invocation invocation, Func<Reply, T> read, CancellationToken cancelled) =>
        _client.Invoke(_name, invocation, read, cancelled);

    private protected Task<ObjectResult<T>> Call<T>(
        string command, KvValue[] arguments, Func<Reply, T> read, CancellationToken cancelled) =>
        Call(ObjectCalls.Of(command, Key, arguments.Select(argument => argument.Bytes)), read, cancelled);

    /// <summary>
    /// Runs a command on many items. An empty collection succeeds without a request, because a command needs at least one.
    /// </summary>
    private protected Task<ObjectResult<T>> CallMany<T>(
        string command, KvValue[] items, Func<Reply, T> read, T ofNone, CancellationToken cancelled) =>
        items.Length > 0
            ? Call(command, items, read, cancelled)
            : Task.FromResult(new ObjectResult<T> { Status = ObjectStatus.Done, Value = ofNone });

    private protected IAsyncEnumerable<T> All<T>(Func<Member, T> itemOf, CancellationToken cancelled) =>
        new ContextFreeEnumerable<T>(_client.PagesOf(_name, _type, cancelled).SelectMany(page => page.Select(itemOf)));
}

using KvStore.Client.Requests;
using KvStore.Commands;
using KvStore.Commands.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>
/// A hash, list, set or sorted set in the cluster. This is only its name: it holds no data, and any thread may use it. The key comes with its first item and
/// goes with its last; no key reads as an empty one.
/// <para>A token ends the wait, and a change may be applied all the same. What is too large is an <see cref="ArgumentException"/>, and is not sent.</para>
/// </summary>
public abstract class KvObject
{
    private readonly KvClient _client;
    private readonly BucketKey _name;
    private readonly ObjectType _type;

    private protected KvObject(KvClient client, BucketKey name, ObjectType type) => (_client, _name, _type) = (client, name, type);

    /// <summary>Which key.</summary>
    public Key Key => _name.Key;

    /// <summary>In which bucket.</summary>
    public BucketName Bucket => _name.Bucket;

    /// <summary>Answers how many items it has.</summary>
    public Task<ObjectResult<long>> CountAsync(CancellationToken cancellationToken = default) =>
        Call(ObjectCalls.Count(Key, _type), ObjectCalls.Number, cancellationToken);

    /// <summary>Deletes the key, whatever it holds. Answers whether it was there.</summary>
    public Task<ObjectResult<bool>> DeleteAsync(CancellationToken cancellationToken = default) => Call("DEL", [], IsAny, cancellationToken);

    /// <summary>Has the key deleted after this time, whatever it holds. Answers whether it is there.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is not above zero.</exception>
    public Task<ObjectResult<bool>> ExpireAsync(TimeSpan after, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(after, TimeSpan.Zero);
        return Call("PEXPIRE", [Words.OfInteger((long)Math.Ceiling(after.TotalMilliseconds))], IsAny, cancellationToken);
    }

    /// <summary>Takes the key's expiry away. Answers whether it had one.</summary>
    public Task<ObjectResult<bool>> PersistAsync(CancellationToken cancellationToken = default) => Call("PERSIST", [], IsAny, cancellationToken);

    private protected static bool IsAny(Answer answer) => ObjectCalls.Number(answer) > 0;

    private protected static KvValue? ValueOrNull(Answer answer) => ObjectCalls.IsNothing(answer) ? default(KvValue?) : new KvValue(ObjectCalls.Bytes(answer));

    private protected Task<ObjectResult<T>> Call<T>(Invocation invocation, Func<Answer, T> read, CancellationToken cancelled) =>
        _client.Invoke(_name, invocation, read, cancelled);

    private protected Task<ObjectResult<T>> Call<T>(string command, KvValue[] arguments, Func<Answer, T> read, CancellationToken cancelled) =>
        Call(ObjectCalls.Of(command, Key, arguments.Select(argument => _client.Checked(argument.Bytes))), read, cancelled);

    /// <summary>A command needs at least one item, and a program's collection may have none.</summary>
    private protected Task<ObjectResult<T>> CallMany<T>(
        string command, IEnumerable<KvValue> items, Func<Answer, T> read, T ofNone, CancellationToken cancelled) =>
        items.ToArray() is { Length: > 0 } all
            ? Call(command, all, read, cancelled)
            : Task.FromResult(new ObjectResult<T> { Status = ObjectStatus.Done, Value = ofNone });

    private protected IAsyncEnumerable<T> All<T>(Func<Member, T> itemOf, CancellationToken cancelled) =>
        new FreeEnumerable<T>(_client.PagesOf(_name, _type, first: null, cancelled).SelectMany(page => page.Select(itemOf)));
}

using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client;

/// <summary>A set of distinct members under one key. Created by <see cref="KvClient.Set(string, BucketName?)"/>.</summary>
public sealed class KvSet : KvObject, IKvSet
{
    internal KvSet(KvClient client, BucketKey name) : base(client, name, ObjectType.Set)
    {
    }

    /// <summary>Adds a member. Returns whether it is new.</summary>
    public Task<ObjectResult<bool>> AddAsync(KvValue member, CancellationToken cancellationToken = default) =>
        Call("SADD", [Item(member)], IsAny, cancellationToken);

    /// <summary>Adds members atomically. Returns the number added.</summary>
    public Task<ObjectResult<long>> AddManyAsync(IEnumerable<KvValue> members, CancellationToken cancellationToken = default) =>
        CallMany("SADD", Items(members), ObjectCalls.Number, ofNone: 0, cancellationToken);

    /// <summary>Returns whether the set contains the member.</summary>
    public Task<ObjectResult<bool>> ContainsAsync(KvValue member, CancellationToken cancellationToken = default) =>
        Call("SISMEMBER", [Item(member)], IsAny, cancellationToken);

    /// <summary>Removes a member. Returns whether it existed.</summary>
    public Task<ObjectResult<bool>> RemoveAsync(KvValue member, CancellationToken cancellationToken = default) =>
        Call("SREM", [Item(member)], IsAny, cancellationToken);

    /// <summary>Removes members atomically. Returns the number removed.</summary>
    public Task<ObjectResult<long>> RemoveManyAsync(
        IEnumerable<KvValue> members, CancellationToken cancellationToken = default) =>
        CallMany("SREM", Items(members), ObjectCalls.Number, ofNone: 0, cancellationToken);

    /// <summary>Removes and returns an arbitrary member, or null if the set is empty.</summary>
    public Task<ObjectResult<KvValue?>> PopAsync(CancellationToken cancellationToken = default) =>
        Call("SPOP", [], ValueOrNull, cancellationToken);

    /// <summary>
    /// Enumerates all members in byte order, page by page. A member that exists throughout is returned exactly once.
    /// </summary>
    /// <exception cref="KvReadException">A page could not be read, or the key holds another type.</exception>
    public IAsyncEnumerable<KvValue> ReadAllAsync(CancellationToken cancellationToken = default) =>
        All(member => new KvValue(member.Name), cancellationToken);
}

using KvStore.Commands.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>Members under one key, each once. <see cref="KvClient.Set(string, BucketName?)"/> makes it.</summary>
public sealed class KvSet : KvObject
{
    internal KvSet(KvClient client, BucketKey name) : base(client, name, ObjectType.Set)
    {
    }

    /// <summary>Adds a member. Answers whether it is new.</summary>
    public Task<ObjectResult<bool>> AddAsync(KvValue member, CancellationToken cancellationToken = default) =>
        Call("SADD", [member], IsAny, cancellationToken);

    /// <summary>Adds members at one moment. Answers how many are new.</summary>
    public Task<ObjectResult<long>> AddManyAsync(IEnumerable<KvValue> members, CancellationToken cancellationToken = default) =>
        CallMany("SADD", members, ObjectCalls.Number, ofNone: 0, cancellationToken);

    /// <summary>Answers whether it is a member.</summary>
    public Task<ObjectResult<bool>> ContainsAsync(KvValue member, CancellationToken cancellationToken = default) =>
        Call("SISMEMBER", [member], IsAny, cancellationToken);

    /// <summary>Removes a member. Answers whether it was there.</summary>
    public Task<ObjectResult<bool>> RemoveAsync(KvValue member, CancellationToken cancellationToken = default) =>
        Call("SREM", [member], IsAny, cancellationToken);

    /// <summary>Removes members at one moment. Answers how many were there.</summary>
    public Task<ObjectResult<long>> RemoveManyAsync(IEnumerable<KvValue> members, CancellationToken cancellationToken = default) =>
        CallMany("SREM", members, ObjectCalls.Number, ofNone: 0, cancellationToken);

    /// <summary>Removes any member and answers it; null where there is none.</summary>
    public Task<ObjectResult<KvValue?>> PopAsync(CancellationToken cancellationToken = default) =>
        Call("SPOP", [], ValueOrNull, cancellationToken);

    /// <summary>All members in the order of their bytes, read page by page. One that is there all the time comes once.</summary>
    /// <exception cref="KvReadException">A page could not be read, or the key holds another type.</exception>
    public IAsyncEnumerable<KvValue> ReadAllAsync(CancellationToken cancellationToken = default) =>
        All(member => new KvValue(member.Name), cancellationToken);
}

using KvStore.Commands;
using KvStore.Commands.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>Fields and their values under one key. <see cref="KvClient.Hash(string, BucketName?)"/> makes it.</summary>
public sealed class KvHash : KvObject
{
    internal KvHash(KvClient client, BucketKey name) : base(client, name, ObjectType.Hash)
    {
    }

    /// <summary>Reads a field. Answers null where there is none.</summary>
    public Task<ObjectResult<KvValue?>> GetAsync(KvValue field, CancellationToken cancellationToken = default) =>
        Call("HGET", [field], ValueOrNull, cancellationToken);

    /// <summary>Reads fields at one moment. Answers a value or null for each, in their order.</summary>
    public Task<ObjectResult<IReadOnlyList<KvValue?>>> GetManyAsync(IEnumerable<KvValue> fields, CancellationToken cancellationToken = default) =>
        CallMany<IReadOnlyList<KvValue?>>("HMGET", fields, answer => [.. ObjectCalls.Leaves(answer).Select(ValueOrNull)], ofNone: [], cancellationToken);

    /// <summary>Answers whether there is such a field.</summary>
    public Task<ObjectResult<bool>> ContainsAsync(KvValue field, CancellationToken cancellationToken = default) =>
        Call("HEXISTS", [field], IsAny, cancellationToken);

    /// <summary>Writes a field. Answers whether it is new.</summary>
    public Task<ObjectResult<bool>> SetAsync(KvValue field, KvValue value, CancellationToken cancellationToken = default) =>
        Call("HSET", [field, value], IsAny, cancellationToken);

    /// <summary>Writes a field if there is none of that name. Answers whether it did.</summary>
    public Task<ObjectResult<bool>> SetIfAbsentAsync(KvValue field, KvValue value, CancellationToken cancellationToken = default) =>
        Call("HSETNX", [field, value], IsAny, cancellationToken);

    /// <summary>Writes fields at one moment. Answers how many are new.</summary>
    public Task<ObjectResult<long>> SetManyAsync(IEnumerable<(KvValue Field, KvValue Value)> fields, CancellationToken cancellationToken = default) =>
        CallMany("HSET", fields.SelectMany(pair => new[] { pair.Field, pair.Value }), ObjectCalls.Number, ofNone: 0, cancellationToken);

    /// <summary>Adds to the whole number in a field. No field counts as 0. Answers the sum.</summary>
    public Task<ObjectResult<long>> IncrementAsync(KvValue field, long amount = 1, CancellationToken cancellationToken = default) =>
        Call("HINCRBY", [field, Words.OfInteger(amount)], ObjectCalls.Number, cancellationToken);

    /// <summary>Removes a field. Answers whether it was there.</summary>
    public Task<ObjectResult<bool>> RemoveAsync(KvValue field, CancellationToken cancellationToken = default) =>
        Call("HDEL", [field], IsAny, cancellationToken);

    /// <summary>Removes fields at one moment. Answers how many were there.</summary>
    public Task<ObjectResult<long>> RemoveManyAsync(IEnumerable<KvValue> fields, CancellationToken cancellationToken = default) =>
        CallMany("HDEL", fields, ObjectCalls.Number, ofNone: 0, cancellationToken);

    /// <summary>All fields in the order of their bytes, read page by page. One that is there all the time comes once.</summary>
    /// <exception cref="KvReadException">A page could not be read, or the key holds another type.</exception>
    public IAsyncEnumerable<(KvValue Field, KvValue Value)> ReadAllAsync(CancellationToken cancellationToken = default) =>
        All(member => (new KvValue(member.Name), new KvValue(member.Value)), cancellationToken);
}

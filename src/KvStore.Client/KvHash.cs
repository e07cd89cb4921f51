using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client;

/// <summary>A map of fields to values under one key. Created by <see cref="KvClient.Hash(string, BucketName?)"/>.</summary>
public sealed class KvHash : KvObject, IKvHash
{
    internal KvHash(KvClient client, BucketKey name) : base(client, name, ObjectType.Hash)
    {
    }

    /// <summary>Reads a field. Returns null if it does not exist.</summary>
    public Task<ObjectResult<KvValue?>> GetAsync(KvValue field, CancellationToken cancellationToken = default) =>
        Call("HGET", [Item(field)], ValueOrNull, cancellationToken);

    /// <summary>Reads fields atomically. Returns a value or null for each, in the order given.</summary>
    public Task<ObjectResult<IReadOnlyList<KvValue?>>> GetManyAsync(
        IEnumerable<KvValue> fields, CancellationToken cancellationToken = default) =>
        CallMany<IReadOnlyList<KvValue?>>(
            "HMGET", Items(fields), answer => [.. ObjectCalls.Leaves(answer).Select(ValueOrNull)], ofNone: [], cancellationToken);

    /// <summary>Returns whether the field exists.</summary>
    public Task<ObjectResult<bool>> ContainsAsync(KvValue field, CancellationToken cancellationToken = default) =>
        Call("HEXISTS", [Item(field)], IsAny, cancellationToken);

    /// <summary>Writes a field. Returns whether it is new.</summary>
    public Task<ObjectResult<bool>> SetAsync(KvValue field, KvValue value, CancellationToken cancellationToken = default) =>
        Call("HSET", [Item(field), Item(value)], IsAny, cancellationToken);

    /// <summary>Writes a field if it does not exist. Returns whether it was written.</summary>
    public Task<ObjectResult<bool>> SetIfAbsentAsync(
        KvValue field, KvValue value, CancellationToken cancellationToken = default) =>
        Call("HSETNX", [Item(field), Item(value)], IsAny, cancellationToken);

    /// <summary>Writes fields atomically. Returns the number added.</summary>
    public Task<ObjectResult<long>> SetManyAsync(
        IEnumerable<(KvValue Field, KvValue Value)> fields, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(fields);
        var items = Items(fields.SelectMany(pair => new[] { pair.Field, pair.Value }), nameof(fields));
        return CallMany("HSET", items, ObjectCalls.Number, ofNone: 0, cancellationToken);
    }

    /// <summary>Adds to the integer in a field, and returns the new value. A missing field counts as 0.</summary>
    public Task<ObjectResult<long>> IncrementAsync(
        KvValue field, long amount = 1, CancellationToken cancellationToken = default) =>
        Call("HINCRBY", [Item(field), ArgumentParser.OfInteger(amount)], ObjectCalls.Number, cancellationToken);

    /// <summary>Removes a field. Returns whether it existed.</summary>
    public Task<ObjectResult<bool>> RemoveAsync(KvValue field, CancellationToken cancellationToken = default) =>
        Call("HDEL", [Item(field)], IsAny, cancellationToken);

    /// <summary>Removes fields atomically. Returns the number removed.</summary>
    public Task<ObjectResult<long>> RemoveManyAsync(IEnumerable<KvValue> fields, CancellationToken cancellationToken = default) =>
        CallMany("HDEL", Items(fields), ObjectCalls.Number, ofNone: 0, cancellationToken);

    /// <summary>
    /// Enumerates all fields in byte order, page by page. A field that exists throughout is returned exactly once.
    /// </summary>
    /// <exception cref="KvReadException">A page could not be read, or the key holds another type.</exception>
    public IAsyncEnumerable<(KvValue Field, KvValue Value)> ReadAllAsync(CancellationToken cancellationToken = default) =>
        All(member => (new KvValue(member.Name), new KvValue(member.Value)), cancellationToken);
}

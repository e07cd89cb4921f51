using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client;

/// <summary>
/// A sequence of elements under one key. Index 0 is the first and -1 the last. Created by
/// <see cref="KvClient.List(string, BucketName?)"/>.
/// </summary>
public sealed class KvList : KvObject, IKvList
{
    internal KvList(KvClient client, BucketKey name) : base(client, name, ObjectType.List)
    {
    }

    /// <summary>Adds an element at the start. Returns the new length.</summary>
    public Task<ObjectResult<long>> PushFirstAsync(KvValue element, CancellationToken cancellationToken = default) =>
        Call("LPUSH", [Item(element)], ObjectCalls.Number, cancellationToken);

    /// <summary>Adds an element at the end. Returns the new length.</summary>
    public Task<ObjectResult<long>> PushLastAsync(KvValue element, CancellationToken cancellationToken = default) =>
        Call("RPUSH", [Item(element)], ObjectCalls.Number, cancellationToken);

    /// <summary>Appends elements atomically, in the order given. Returns the new length.</summary>
    public Task<ObjectResult<long>> PushManyAsync(IEnumerable<KvValue> elements, CancellationToken cancellationToken = default) =>
        Items(elements) is { Length: > 0 } all
            ? Call("RPUSH", all, ObjectCalls.Number, cancellationToken)
            : CountAsync(cancellationToken);

    /// <summary>Removes the first element and returns it, or null if there is none.</summary>
    public Task<ObjectResult<KvValue?>> PopFirstAsync(CancellationToken cancellationToken = default) =>
        Call("LPOP", [], ValueOrNull, cancellationToken);

    /// <summary>Removes the last element and returns it, or null if there is none.</summary>
    public Task<ObjectResult<KvValue?>> PopLastAsync(CancellationToken cancellationToken = default) =>
        Call("RPOP", [], ValueOrNull, cancellationToken);

    /// <summary>Reads an element. Returns null if it does not exist.</summary>
    public Task<ObjectResult<KvValue?>> GetAsync(long index, CancellationToken cancellationToken = default) =>
        Call("LINDEX", [ArgumentParser.OfInteger(index)], ValueOrNull, cancellationToken);

    /// <summary>Replaces an element and returns true. The call is not done if the element does not exist.</summary>
    public Task<ObjectResult<bool>> SetAsync(long index, KvValue element, CancellationToken cancellationToken = default) =>
        Call("LSET", [ArgumentParser.OfInteger(index), Item(element)], _ => true, cancellationToken);

    /// <summary>Reads an inclusive range of indexes atomically.</summary>
    public Task<ObjectResult<IReadOnlyList<KvValue>>> RangeAsync(
        long first, long last, CancellationToken cancellationToken = default) =>
        Call("LRANGE", [ArgumentParser.OfInteger(first), ArgumentParser.OfInteger(last)], Values, cancellationToken);

    /// <summary>Keeps only an inclusive range of indexes. Returns true.</summary>
    public Task<ObjectResult<bool>> TrimAsync(long first, long last, CancellationToken cancellationToken = default) =>
        Call("LTRIM", [ArgumentParser.OfInteger(first), ArgumentParser.OfInteger(last)], _ => true, cancellationToken);

    /// <summary>
    /// Removes elements equal to the given one: all if the count is 0, that many from the start if it is positive, or from the
    /// end if it is negative. Returns the number removed.
    /// </summary>
    public Task<ObjectResult<long>> RemoveAsync(KvValue element, long count = 0, CancellationToken cancellationToken = default) =>
        Call("LREM", [ArgumentParser.OfInteger(count), Item(element)], ObjectCalls.Number, cancellationToken);

    /// <summary>
    /// Enumerates all elements in order, page by page. An element that exists throughout is returned exactly once.
    /// </summary>
    /// <exception cref="KvReadException">
    /// A page could not be read, the key holds another type, or the list was replaced or reordered between two pages.
    /// </exception>
    public IAsyncEnumerable<KvValue> ReadAllAsync(CancellationToken cancellationToken = default) =>
        All(member => new KvValue(member.Value), cancellationToken);

    private static IReadOnlyList<KvValue> Values(Reply answer) =>
        [.. ObjectCalls.Leaves(answer).Select(element => new KvValue(ObjectCalls.Bytes(element)))];
}

using KvStore.Commands;
using KvStore.Commands.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>Elements in a row under one key. Index 0 is the first, -1 the last. <see cref="KvClient.List(string, BucketName?)"/> makes it.</summary>
public sealed class KvList : KvObject
{
    internal KvList(KvClient client, BucketKey name) : base(client, name, ObjectType.List)
    {
    }

    /// <summary>Adds an element at the start. Answers the length.</summary>
    public Task<ObjectResult<long>> PushFirstAsync(KvValue element, CancellationToken cancellationToken = default) =>
        Call("LPUSH", [element], ObjectCalls.Number, cancellationToken);

    /// <summary>Adds an element at the end. Answers the length.</summary>
    public Task<ObjectResult<long>> PushLastAsync(KvValue element, CancellationToken cancellationToken = default) =>
        Call("RPUSH", [element], ObjectCalls.Number, cancellationToken);

    /// <summary>Adds elements at the end, at one moment and in their order. Answers the length.</summary>
    public Task<ObjectResult<long>> PushManyAsync(IEnumerable<KvValue> elements, CancellationToken cancellationToken = default) =>
        elements.ToArray() is { Length: > 0 } all ? Call("RPUSH", all, ObjectCalls.Number, cancellationToken) : CountAsync(cancellationToken);

    /// <summary>Removes the first element and answers it; null where there is none.</summary>
    public Task<ObjectResult<KvValue?>> PopFirstAsync(CancellationToken cancellationToken = default) =>
        Call("LPOP", [], ValueOrNull, cancellationToken);

    /// <summary>Removes the last element and answers it; null where there is none.</summary>
    public Task<ObjectResult<KvValue?>> PopLastAsync(CancellationToken cancellationToken = default) =>
        Call("RPOP", [], ValueOrNull, cancellationToken);

    /// <summary>Reads an element. Answers null where there is none.</summary>
    public Task<ObjectResult<KvValue?>> GetAsync(long index, CancellationToken cancellationToken = default) =>
        Call("LINDEX", [Words.OfInteger(index)], ValueOrNull, cancellationToken);

    /// <summary>Replaces an element, and answers true. It is not done where there is none.</summary>
    public Task<ObjectResult<bool>> SetAsync(long index, KvValue element, CancellationToken cancellationToken = default) =>
        Call("LSET", [Words.OfInteger(index), element], _ => true, cancellationToken);

    /// <summary>Reads the elements from one index to another, both included, at one moment.</summary>
    public Task<ObjectResult<IReadOnlyList<KvValue>>> RangeAsync(long first, long last, CancellationToken cancellationToken = default) =>
        Call("LRANGE", [Words.OfInteger(first), Words.OfInteger(last)], Values, cancellationToken);

    /// <summary>Keeps only the elements from one index to another, both included. Answers true.</summary>
    public Task<ObjectResult<bool>> TrimAsync(long first, long last, CancellationToken cancellationToken = default) =>
        Call("LTRIM", [Words.OfInteger(first), Words.OfInteger(last)], _ => true, cancellationToken);

    /// <summary>Removes equal elements: all for a count of 0, else so many from the start, or below 0 from the end. Answers how many.</summary>
    public Task<ObjectResult<long>> RemoveAsync(KvValue element, long count = 0, CancellationToken cancellationToken = default) =>
        Call("LREM", [Words.OfInteger(count), element], ObjectCalls.Number, cancellationToken);

    /// <summary>All elements from the first, read page by page. One that is there all the time comes once.</summary>
    /// <exception cref="KvReadException">A page could not be read, or the key holds another type.</exception>
    public IAsyncEnumerable<KvValue> ReadAllAsync(CancellationToken cancellationToken = default) =>
        All(member => new KvValue(member.Value), cancellationToken);

    private static IReadOnlyList<KvValue> Values(Answer answer) => [.. ObjectCalls.Leaves(answer).Select(element => new KvValue(ObjectCalls.Bytes(element)))];
}

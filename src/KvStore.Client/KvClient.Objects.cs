using System.Runtime.CompilerServices;
using KvStore.Client.Requests;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.StrongCalls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Codecs;
using KvStore.Transport;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client;

/// <summary>
/// Operations on hashes, lists, sets and sorted sets. Each call is a Redis command that runs at the key's leader.
/// </summary>
public sealed partial class KvClient
{
    /// <summary>The number of items that an enumeration fetches per request.</summary>
    internal const int PageSize = 1000;

    /// <summary>Returns a handle to the hash at a key, in any kind of bucket. No request is sent until it is used.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="bucket">The bucket; null uses <see cref="KvClientOptions.Bucket"/>.</param>
    public KvHash Hash(Key key, BucketName? bucket = null) => new(this, NameOf(key, bucket));

    /// <inheritdoc cref="Hash(Key, BucketName?)"/>
    public KvHash Hash(string key, BucketName? bucket = null) => Hash(KeyOf(key), bucket);

    /// <summary>Returns a handle to the list at a key, in any kind of bucket. No request is sent until it is used.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="bucket">The bucket; null uses <see cref="KvClientOptions.Bucket"/>.</param>
    public KvList List(Key key, BucketName? bucket = null) => new(this, NameOf(key, bucket));

    /// <inheritdoc cref="List(Key, BucketName?)"/>
    public KvList List(string key, BucketName? bucket = null) => List(KeyOf(key), bucket);

    /// <summary>Returns a handle to the set at a key, in any kind of bucket. No request is sent until it is used.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="bucket">The bucket; null uses <see cref="KvClientOptions.Bucket"/>.</param>
    public KvSet Set(Key key, BucketName? bucket = null) => new(this, NameOf(key, bucket));

    /// <inheritdoc cref="Set(Key, BucketName?)"/>
    public KvSet Set(string key, BucketName? bucket = null) => Set(KeyOf(key), bucket);

    /// <summary>
    /// Returns a handle to the sorted set at a key, in any kind of bucket. No request is sent until it is used.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="bucket">The bucket; null uses <see cref="KvClientOptions.Bucket"/>.</param>
    public KvSortedSet SortedSet(Key key, BucketName? bucket = null) => new(this, NameOf(key, bucket));

    /// <inheritdoc cref="SortedSet(Key, BucketName?)"/>
    public KvSortedSet SortedSet(string key, BucketName? bucket = null) => SortedSet(KeyOf(key), bucket);

    /// <summary>Returns the type, size and expiry of a key, or null if it does not exist.</summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="bucket">The bucket; null uses <see cref="KvClientOptions.Bucket"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<ObjectResult<KeyDescription?>> DescribeAsync(
        Key key, BucketName? bucket = null, CancellationToken cancellationToken = default) =>
        Invoke(NameOf(key, bucket), MemberPage.Ask(key, count: 0, after: null), DescriptionOf, cancellationToken);

    /// <inheritdoc cref="DescribeAsync(Key, BucketName?, CancellationToken)"/>
    public Task<ObjectResult<KeyDescription?>> DescribeAsync(
        string key, BucketName? bucket = null, CancellationToken cancellationToken = default) =>
        DescribeAsync(KeyOf(key), bucket, cancellationToken);

    IKvHash IKvClient.Hash(Key key, BucketName? bucket) => Hash(key, bucket);

    IKvHash IKvClient.Hash(string key, BucketName? bucket) => Hash(key, bucket);

    IKvList IKvClient.List(Key key, BucketName? bucket) => List(key, bucket);

    IKvList IKvClient.List(string key, BucketName? bucket) => List(key, bucket);

    IKvSet IKvClient.Set(Key key, BucketName? bucket) => Set(key, bucket);

    IKvSet IKvClient.Set(string key, BucketName? bucket) => Set(key, bucket);

    IKvSortedSet IKvClient.SortedSet(Key key, BucketName? bucket) => SortedSet(key, bucket);

    IKvSortedSet IKvClient.SortedSet(string key, BucketName? bucket) => SortedSet(key, bucket);

    /// <summary>Reads one page of an object's items. The page is null if the key does not exist.</summary>
    internal Task<ObjectResult<MemberPage?>> ReadMembers(
        BucketKey key, int count, ReadOnlyMemory<byte>? after, CancellationToken cancelled) =>
        Invoke(key, MemberPage.Ask(key.Key, count, after), MemberPage.Read, cancelled);

    /// <summary>Enumerates all pages of an object. A member that exists throughout is on exactly one of them.</summary>
    internal async IAsyncEnumerable<IReadOnlyList<Member>> PagesOf(
        BucketKey key, ObjectType type, [EnumeratorCancellation] CancellationToken cancelled)
    {
        if ((await ReadMembers(key, PageSize, after: null, cancelled)).Read() is not { } first) yield break;

        // Only a list renames members, when it moves them. Below version 7, every write would count as a move.
        var level = (await RequireRing(isFresh: false, cancelled)).Level;
        var noticesMoves = type == ObjectType.List && Version7.PagesHaveIds(level);
        var pages = noticesMoves ? CheckedPagesOf(key, type, first, mayVanish: true, cancelled)
            : PagesFrom(key, type, first, cancelled);
        await foreach (var page in pages) yield return page;
    }

    /// <summary>Enumerates all pages, and then throws if they may be of several objects, or of a reordered one.</summary>
    /// <param name="key">The key.</param>
    /// <param name="type">The object's type.</param>
    /// <param name="first">The first page. It is read again, after the object's id, unless it is the only one.</param>
    /// <param name="mayVanish">Whether it is no error if the key is gone in the end.</param>
    /// <param name="cancelled">Cancels the enumeration.</param>
    internal async IAsyncEnumerable<IReadOnlyList<Member>> CheckedPagesOf(
        BucketKey key, ObjectType type, MemberPage first, bool mayVanish, [EnumeratorCancellation] CancellationToken cancelled)
    {
        if (first.Next is null)
        {
            yield return MembersOf(first, type);
            yield break;
        }
        var level = (await RequireRing(isFresh: false, cancelled)).Level;
        var id = await ReadId();
        var again = (await ReadMembers(key, PageSize, after: null, cancelled)).Read();
        await foreach (var page in PagesFrom(key, type, again, cancelled)) yield return page;
        var isSame = again is not null && await ReadId() == id;
        if (isSame) yield break;
        var isGone = (await ReadMembers(key, count: 0, after: null, cancelled)).Read() is null;
        if (isGone && mayVanish) yield break;
        throw new KvReadException(
            $"The {type.Noun()} was {(isGone ? "removed" : "replaced or reordered")} while it was read. "
            + "Nothing was changed. Read it again.")
        {
            Status = ObjectStatus.NotDone,
        };

        async Task<ulong> ReadId() =>
            CollectionRead.IdOf(key.Key, level, (await Invoke(key, CollectionRead.AskId(key.Key, level), cancelled)).Read());
    }

    private async IAsyncEnumerable<IReadOnlyList<Member>> PagesFrom(
        BucketKey key, ObjectType type, MemberPage? page, [EnumeratorCancellation] CancellationToken cancelled)
    {
        while (page is not null)
        {
            yield return MembersOf(page, type);
            page = page.Next is null ? null : (await ReadMembers(key, PageSize, page.Next, cancelled)).Read();
        }
    }

    private static IReadOnlyList<Member> MembersOf(MemberPage page, ObjectType type) => page.Type == type
        ? page.Members
        : throw new KvReadException(ObjectCalls.OtherType) { Status = ObjectStatus.WrongType };

    internal Task<ObjectResult<Reply>> Invoke(BucketKey key, Invocation invocation, CancellationToken cancelled) =>
        Invoke(key, invocation, answer => answer, cancelled);

    internal Task<ObjectResult<T>> Invoke<T>(
        BucketKey key, Invocation invocation, Func<Reply, T> read, CancellationToken cancelled)
    {
        CheckSize(invocation);
        return CallerContext.Without(async () =>
        {
            var outcome = await Run(key, invocation, Now + _options.RequestTimeout, cancelled);
            return new ObjectResult<T>
            {
                Status = outcome.Status switch
                {
                    WriteStatus.Done => ObjectStatus.Done,
                    WriteStatus.Unknown => ObjectStatus.Unknown,
                    WriteStatus.WrongType => ObjectStatus.WrongType,
                    _ => ObjectStatus.NotDone,
                },
                Value = outcome.Status == WriteStatus.Done ? read(outcome.Answer) : default!,
                Attempts = outcome.Attempts,
                Problem = outcome.Problem,
            };
        });
    }

    internal static void CheckSize(Invocation invocation)
    {
        if (invocation.Arguments.Count > CommandLimits.MaxArguments
            || invocation.Arguments.Sum(part => part.Length + 4L) > CommandLimits.MaxAtomicBytes)
        {
            throw new ArgumentException(
                $"A call is limited to {CommandLimits.MaxAtomicBytes} bytes and {CommandLimits.MaxArguments} arguments. "
                + "Nothing was sent. Send fewer at a time.");
        }
    }

    /// <summary>
    /// Deletes a strong key of any type. A plain delete leaves objects alone, so an object is deleted with DEL. DEL returns no
    /// version, which is therefore read afterwards.
    /// </summary>
    internal Task<StrongResult> DeleteStrong(BucketName bucket, Key key, CancellationToken cancelled)
    {
        var plain = Do(bucket, key, new StrongOperation.Delete(), cancelled);
        return CallerContext.Without(async () =>
        {
            var first = await plain;
            if (first.Status != StrongStatus.WrongType) return first;
            var deleted = await Invoke(NameOf(key, bucket), ObjectCalls.Of("DEL", key), cancelled);
            return new StrongResult
            {
                Status = deleted.IsDone ? StrongStatus.Done
                    : deleted.Status == ObjectStatus.Unknown ? StrongStatus.Unknown
                    : StrongStatus.NotDone,
                Version = deleted.IsDone && await Do(bucket, key, new StrongOperation.Get(), cancelled) is { Data: null } after
                    ? after.Version
                    : 0,
                Attempts = first.Attempts + deleted.Attempts,
                Problem = deleted.Problem,
            };
        });
    }

    private static KeyDescription? DescriptionOf(Reply answer) => MemberPage.Read(answer) is { } page
        ? new KeyDescription(page.Type, page.Size, KeyDescription.ExpiryOf(page.ExpiresAt))
        : null;
}

using System.Runtime.CompilerServices;
using KvStore.Client.Requests;
using KvStore.Commands;
using KvStore.Commands.Calls;
using KvStore.Commands.Codecs;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.StrongCalls;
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

    /// <summary>Enumerates all pages of an object. The caller may supply the first page if it has already read it.</summary>
    internal async IAsyncEnumerable<IReadOnlyList<Member>> PagesOf(
        BucketKey key, ObjectType type, MemberPage? first, [EnumeratorCancellation] CancellationToken cancelled)
    {
        var page = first ?? (await ReadMembers(key, PageSize, after: null, cancelled)).Read();
        while (page is not null)
        {
            yield return MembersOf(page, type);
            page = page.Next is null ? null : (await ReadMembers(key, PageSize, page.Next, cancelled)).Read();
        }
    }

    /// <summary>Enumerates the pages of a sorted set by ascending score.</summary>
    internal async IAsyncEnumerable<IReadOnlyList<Member>> PagesByScore(
        BucketKey key, [EnumeratorCancellation] CancellationToken cancelled)
    {
        var request = MemberPage.Ask(key.Key, PageSize, PageOrder.Lowest, index: 0);
        while ((await Invoke(key, request, MemberPage.Read, cancelled)).Read() is { } page)
        {
            yield return MembersOf(page, ObjectType.SortedSet);
            if (page.Next is null) yield break;
            var ring = await RequireRing(isFresh: false, cancelled);
            request = Version7.PagesAfterMembers(ring.Level)
                ? MemberPage.AskAfter(key.Key, PageSize, PageOrder.Lowest, page.Members[^1])
                : MemberPage.Ask(key.Key, PageSize, PageOrder.Lowest, page.NextIndex);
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

    /// <summary>Runs a transaction whose keys are not colocated. </summary>
    internal Task<CommandOutcome> InvokeSpanning(BucketKey first, Invocation transaction, CancellationToken cancelled)
    {
        CheckSize(transaction);
        byte[] bytes = [InvocationFormat.Spanning, .. InvocationCodec.Encode(transaction).Span];
        return Ask<CommandOutcome>(new CommandCall(first, bytes, _options.RequestTimeout) { Name = transaction.Name }, cancelled);
    }

    private static void CheckSize(Invocation invocation)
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

    /// <summary>Builds a description, clamping an expiry that exceeds the range of <c>DateTimeOffset</c>.</summary>
    private static KeyDescription? DescriptionOf(Reply answer) => MemberPage.Read(answer) is { } page
        ? new KeyDescription(page.Type, page.Size, page.ExpiresAt == 0 ? null
            : DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(page.ExpiresAt, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())))
        : null;
}

using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Identity;

namespace KvStore.Client;

// The members that report failures as results. Their default implementations keep the implementers of earlier releases working.
[SuppressMessage("ApiDesign", "RS0026", Justification = "The first parameter is a Key or a string, so no call is ambiguous.")]
public partial interface IKvClient
{
    /// <inheritdoc cref="KvClient.GetAsync(Key, GetOptions?, CancellationToken)"/>
    Task<ReadResult> GetAsync(Key key, GetOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.GetAsync(string, GetOptions?, CancellationToken)"/>
    Task<ReadResult> GetAsync(string key, GetOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.PutAsync(Key, ReadOnlyMemory{byte}, CausalToken, PutOptions?, CancellationToken)"/>
    Task<WriteResult> PutAsync(
        Key key, ReadOnlyMemory<byte> value, CausalToken context = default, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.PutAsync(string, string, CausalToken, PutOptions?, CancellationToken)"/>
    Task<WriteResult> PutAsync(
        string key, string value, CausalToken context = default, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.OverwriteAsync(Key, ReadOnlyMemory{byte}, PutOptions?, CancellationToken)"/>
    Task<WriteResult> OverwriteAsync(
        Key key, ReadOnlyMemory<byte> value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.OverwriteAsync(string, string, PutOptions?, CancellationToken)"/>
    Task<WriteResult> OverwriteAsync(
        string key, string value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.DeleteAsync(Key, CausalToken, PutOptions?, CancellationToken)"/>
    Task<WriteResult> DeleteAsync(
        Key key, CausalToken context = default, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.DeleteAsync(string, CausalToken, PutOptions?, CancellationToken)"/>
    Task<WriteResult> DeleteAsync(
        string key, CausalToken context = default, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.IncrementAsync(Key, long, PutOptions?, CancellationToken)"/>
    Task<IncrementResult> IncrementAsync(
        Key key, long amount = 1, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.IncrementAsync(string, long, PutOptions?, CancellationToken)"/>
    Task<IncrementResult> IncrementAsync(
        string key, long amount = 1, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.PutIfAbsentAsync(Key, ReadOnlyMemory{byte}, PutOptions?, CancellationToken)"/>
    Task<WriteResult> PutIfAbsentAsync(
        Key key, ReadOnlyMemory<byte> value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.PutIfAbsentAsync(string, string, PutOptions?, CancellationToken)"/>
    Task<WriteResult> PutIfAbsentAsync(
        string key, string value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.PutIfUnchangedAsync(Key, ReadOnlyMemory{byte}, CausalToken, PutOptions?, CancellationToken)"/>
    Task<WriteResult> PutIfUnchangedAsync(
        Key key, ReadOnlyMemory<byte> value, CausalToken context, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.PutIfUnchangedAsync(string, string, CausalToken, PutOptions?, CancellationToken)"/>
    Task<WriteResult> PutIfUnchangedAsync(
        string key, string value, CausalToken context, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.DeleteIfUnchangedAsync(Key, CausalToken, PutOptions?, CancellationToken)"/>
    Task<WriteResult> DeleteIfUnchangedAsync(
        Key key, CausalToken context, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.DeleteIfUnchangedAsync(string, CausalToken, PutOptions?, CancellationToken)"/>
    Task<WriteResult> DeleteIfUnchangedAsync(
        string key, CausalToken context, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.GetManyAsync"/>
    Task<IReadOnlyDictionary<Key, ReadResult>> GetManyAsync(
        IEnumerable<Key> keys, GetOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.OverwriteManyAsync"/>
    Task<IReadOnlyDictionary<Key, WriteResult>> OverwriteManyAsync(
        IEnumerable<KeyValuePair<Key, ReadOnlyMemory<byte>>> values, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.Hash(Key, BucketName?)"/>
    IKvHash Hash(Key key, BucketName? bucket = null) => throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.Hash(string, BucketName?)"/>
    IKvHash Hash(string key, BucketName? bucket = null) => throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.List(Key, BucketName?)"/>
    IKvList List(Key key, BucketName? bucket = null) => throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.List(string, BucketName?)"/>
    IKvList List(string key, BucketName? bucket = null) => throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.Set(Key, BucketName?)"/>
    IKvSet Set(Key key, BucketName? bucket = null) => throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.Set(string, BucketName?)"/>
    IKvSet Set(string key, BucketName? bucket = null) => throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.SortedSet(Key, BucketName?)"/>
    IKvSortedSet SortedSet(Key key, BucketName? bucket = null) => throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.SortedSet(string, BucketName?)"/>
    IKvSortedSet SortedSet(string key, BucketName? bucket = null) => throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.DescribeAsync(Key, BucketName?, CancellationToken)"/>
    Task<ObjectResult<KeyDescription?>> DescribeAsync(
        Key key, BucketName? bucket = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.DescribeAsync(string, BucketName?, CancellationToken)"/>
    Task<ObjectResult<KeyDescription?>> DescribeAsync(
        string key, BucketName? bucket = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <inheritdoc cref="KvClient.Strong"/>
    IStrongBucket Strong(BucketName name) => throw NotImplementedMember.Of(this);
}

using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Identity;

namespace KvStore.Client;

/// <summary>The members of <see cref="StrongBucket"/>, for mocks. <see cref="IKvClient"/> returns it.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The first parameter is a Key or a string, so no call is ambiguous.")]
public interface IStrongBucket
{
    /// <inheritdoc cref="StrongBucket.Name"/>
    BucketName Name { get; }

    /// <inheritdoc cref="StrongBucket.GetAsync(Key, CancellationToken)"/>
    Task<StrongResult> GetAsync(Key key, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="StrongBucket.GetAsync(string, CancellationToken)"/>
    Task<StrongResult> GetAsync(string key, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="StrongBucket.PutAsync(Key, ReadOnlyMemory{byte}, CancellationToken)"/>
    Task<StrongResult> PutAsync(Key key, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="StrongBucket.PutAsync(string, string, CancellationToken)"/>
    Task<StrongResult> PutAsync(string key, string value, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="StrongBucket.WriteAsync"/>
    Task<StrongResult> WriteAsync(
        Key key, ReadOnlyMemory<byte> value, StrongPutOptions options, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="StrongBucket.CompareAndSetAsync(Key, ulong, ReadOnlyMemory{byte}, CancellationToken)"/>
    Task<StrongResult> CompareAndSetAsync(
        Key key, ulong expectedVersion, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="StrongBucket.CompareAndSetAsync(string, ulong, string, CancellationToken)"/>
    Task<StrongResult> CompareAndSetAsync(
        string key, ulong expectedVersion, string value, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="StrongBucket.DeleteAsync(Key, ulong?, CancellationToken)"/>
    Task<StrongResult> DeleteAsync(Key key, ulong? expectedVersion = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="StrongBucket.DeleteAsync(string, ulong?, CancellationToken)"/>
    Task<StrongResult> DeleteAsync(string key, ulong? expectedVersion = null, CancellationToken cancellationToken = default);
}

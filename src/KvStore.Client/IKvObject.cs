using KvStore.Core.Identity;

namespace KvStore.Client;

/// <summary>The members of <see cref="KvObject"/>, which all collections share, for mocks.</summary>
public interface IKvObject
{
    /// <inheritdoc cref="KvObject.Key"/>
    Key Key { get; }

    /// <inheritdoc cref="KvObject.Bucket"/>
    BucketName Bucket { get; }

    /// <inheritdoc cref="KvObject.CountAsync"/>
    Task<ObjectResult<long>> CountAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvObject.DeleteAsync"/>
    Task<ObjectResult<bool>> DeleteAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvObject.ExpireAsync"/>
    Task<ObjectResult<bool>> ExpireAsync(TimeSpan after, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvObject.PersistAsync"/>
    Task<ObjectResult<bool>> PersistAsync(CancellationToken cancellationToken = default);
}

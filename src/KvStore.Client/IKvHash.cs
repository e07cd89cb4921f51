namespace KvStore.Client;

/// <summary>The members of <see cref="KvHash"/>, for mocks. <see cref="IKvClient"/> returns it.</summary>
public interface IKvHash : IKvObject
{
    /// <inheritdoc cref="KvHash.GetAsync"/>
    Task<ObjectResult<KvValue?>> GetAsync(KvValue field, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.GetManyAsync"/>
    Task<ObjectResult<IReadOnlyList<KvValue?>>> GetManyAsync(
        IEnumerable<KvValue> fields, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.ContainsAsync"/>
    Task<ObjectResult<bool>> ContainsAsync(KvValue field, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.SetAsync"/>
    Task<ObjectResult<bool>> SetAsync(KvValue field, KvValue value, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.SetIfAbsentAsync"/>
    Task<ObjectResult<bool>> SetIfAbsentAsync(KvValue field, KvValue value, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.SetManyAsync"/>
    Task<ObjectResult<long>> SetManyAsync(
        IEnumerable<(KvValue Field, KvValue Value)> fields, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.IncrementAsync"/>
    Task<ObjectResult<long>> IncrementAsync(KvValue field, long amount = 1, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.RemoveAsync"/>
    Task<ObjectResult<bool>> RemoveAsync(KvValue field, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.RemoveManyAsync"/>
    Task<ObjectResult<long>> RemoveManyAsync(IEnumerable<KvValue> fields, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvHash.ReadAllAsync"/>
    IAsyncEnumerable<(KvValue Field, KvValue Value)> ReadAllAsync(CancellationToken cancellationToken = default);
}

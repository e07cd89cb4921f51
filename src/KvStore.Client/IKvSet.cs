namespace KvStore.Client;

/// <summary>The members of <see cref="KvSet"/>, for mocks. <see cref="IKvClient"/> returns it.</summary>
public interface IKvSet : IKvObject
{
    /// <inheritdoc cref="KvSet.AddAsync"/>
    Task<ObjectResult<bool>> AddAsync(KvValue member, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSet.AddManyAsync"/>
    Task<ObjectResult<long>> AddManyAsync(IEnumerable<KvValue> members, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSet.ContainsAsync"/>
    Task<ObjectResult<bool>> ContainsAsync(KvValue member, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSet.RemoveAsync"/>
    Task<ObjectResult<bool>> RemoveAsync(KvValue member, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSet.RemoveManyAsync"/>
    Task<ObjectResult<long>> RemoveManyAsync(IEnumerable<KvValue> members, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSet.PopAsync"/>
    Task<ObjectResult<KvValue?>> PopAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSet.ReadAllAsync"/>
    IAsyncEnumerable<KvValue> ReadAllAsync(CancellationToken cancellationToken = default);
}

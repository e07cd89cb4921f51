namespace KvStore.Client;

/// <summary>The members of <see cref="KvList"/>, for mocks. <see cref="IKvClient"/> returns it.</summary>
public interface IKvList : IKvObject
{
    /// <inheritdoc cref="KvList.PushFirstAsync"/>
    Task<ObjectResult<long>> PushFirstAsync(KvValue element, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.PushLastAsync"/>
    Task<ObjectResult<long>> PushLastAsync(KvValue element, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.PushManyAsync"/>
    Task<ObjectResult<long>> PushManyAsync(IEnumerable<KvValue> elements, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.PopFirstAsync"/>
    Task<ObjectResult<KvValue?>> PopFirstAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.PopLastAsync"/>
    Task<ObjectResult<KvValue?>> PopLastAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.GetAsync"/>
    Task<ObjectResult<KvValue?>> GetAsync(long index, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.SetAsync"/>
    Task<ObjectResult<bool>> SetAsync(long index, KvValue element, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.RangeAsync"/>
    Task<ObjectResult<IReadOnlyList<KvValue>>> RangeAsync(long first, long last, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.TrimAsync"/>
    Task<ObjectResult<bool>> TrimAsync(long first, long last, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.RemoveAsync"/>
    Task<ObjectResult<long>> RemoveAsync(KvValue element, long count = 0, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvList.ReadAllAsync"/>
    IAsyncEnumerable<KvValue> ReadAllAsync(CancellationToken cancellationToken = default);
}

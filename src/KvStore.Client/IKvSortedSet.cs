namespace KvStore.Client;

/// <summary>The members of <see cref="KvSortedSet"/>, for mocks. <see cref="IKvClient"/> returns it.</summary>
public interface IKvSortedSet : IKvObject
{
    /// <inheritdoc cref="KvSortedSet.AddAsync"/>
    Task<ObjectResult<bool>> AddAsync(KvValue member, double score, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.AddManyAsync"/>
    Task<ObjectResult<long>> AddManyAsync(
        IEnumerable<(KvValue Member, double Score)> members, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.IncrementAsync"/>
    Task<ObjectResult<double>> IncrementAsync(KvValue member, double amount = 1, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.ScoreAsync"/>
    Task<ObjectResult<double?>> ScoreAsync(KvValue member, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.RankAsync"/>
    Task<ObjectResult<long?>> RankAsync(KvValue member, bool descending = false, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.RangeAsync"/>
    Task<ObjectResult<IReadOnlyList<(KvValue Member, double Score)>>> RangeAsync(
        long first, long last, bool descending = false, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.RangeByScoreAsync"/>
    Task<ObjectResult<IReadOnlyList<(KvValue Member, double Score)>>> RangeByScoreAsync(
        double min, double max, long skip = 0, long? take = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.RemoveAsync"/>
    Task<ObjectResult<bool>> RemoveAsync(KvValue member, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.RemoveManyAsync"/>
    Task<ObjectResult<long>> RemoveManyAsync(IEnumerable<KvValue> members, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.RemoveByScoreAsync"/>
    Task<ObjectResult<long>> RemoveByScoreAsync(double min, double max, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.PopAsync"/>
    Task<ObjectResult<IReadOnlyList<(KvValue Member, double Score)>>> PopAsync(
        long count = 1, bool descending = false, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KvSortedSet.ReadAllAsync"/>
    IAsyncEnumerable<(KvValue Member, double Score)> ReadAllAsync(CancellationToken cancellationToken = default);
}

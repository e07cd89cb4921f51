using System.Runtime.CompilerServices;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Client;

/// <summary>
/// A set of scored members under one key. Rank 0 has the lowest score and -1 the highest. Created by
/// <see cref="KvClient.SortedSet(string, BucketName?)"/>.
/// </summary>
public sealed class KvSortedSet : KvObject, IKvSortedSet
{
    internal KvSortedSet(KvClient client, BucketKey name) : base(client, name, ObjectType.SortedSet)
    {
    }

    /// <summary>Adds a member or updates its score. Returns whether it is new.</summary>
    public Task<ObjectResult<bool>> AddAsync(KvValue member, double score, CancellationToken cancellationToken = default) =>
        Call("ZADD", [Word(score), Item(member)], IsAny, cancellationToken);

    /// <summary>Adds members or updates their scores, atomically. Returns the number added.</summary>
    public Task<ObjectResult<long>> AddManyAsync(
        IEnumerable<(KvValue Member, double Score)> members, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(members);
        var items = members.SelectMany(pair => new[] { Word(pair.Score, nameof(members)), pair.Member });
        return CallMany("ZADD", Items(items, nameof(members)), ObjectCalls.Number, ofNone: 0, cancellationToken);
    }

    /// <summary>Adds to a member's score, and returns the new score. A missing member counts as 0.</summary>
    public Task<ObjectResult<double>> IncrementAsync(
        KvValue member, double amount = 1, CancellationToken cancellationToken = default) =>
        Call("ZINCRBY", [Word(amount), Item(member)], ObjectCalls.Fraction, cancellationToken);

    /// <summary>Returns a member's score, or null if it does not exist.</summary>
    public Task<ObjectResult<double?>> ScoreAsync(KvValue member, CancellationToken cancellationToken = default) =>
        Call<double?>(
            "ZSCORE", [Item(member)], answer => ObjectCalls.IsNothing(answer) ? null : ObjectCalls.Fraction(answer),
            cancellationToken);

    /// <summary>Returns the number of members before this one, or null if it does not exist.</summary>
    public Task<ObjectResult<long?>> RankAsync(
        KvValue member, bool descending = false, CancellationToken cancellationToken = default) =>
        Call<long?>(
            descending ? "ZREVRANK" : "ZRANK", [Item(member)],
            answer => ObjectCalls.IsNothing(answer) ? null : ObjectCalls.Number(answer), cancellationToken);

    /// <summary>Reads an inclusive range of ranks atomically.</summary>
    public Task<ObjectResult<IReadOnlyList<(KvValue Member, double Score)>>> RangeAsync(
        long first, long last, bool descending = false, CancellationToken cancellationToken = default) =>
        Call(ObjectCalls.Ranks(Key, first, last, descending), Pairs, cancellationToken);

    /// <summary>Reads an inclusive range of scores, lowest first: all members, or at most <paramref name="take"/>.</summary>
    public Task<ObjectResult<IReadOnlyList<(KvValue Member, double Score)>>> RangeByScoreAsync(
        double min, double max, long skip = 0, long? take = null, CancellationToken cancellationToken = default) =>
        Call("ZRANGEBYSCORE",
            [Word(min), Word(max), "WITHSCORES", "LIMIT", ArgumentParser.OfInteger(skip), ArgumentParser.OfInteger(take ?? -1)],
            Pairs, cancellationToken);

    /// <summary>Removes a member. Returns whether it existed.</summary>
    public Task<ObjectResult<bool>> RemoveAsync(KvValue member, CancellationToken cancellationToken = default) =>
        Call("ZREM", [Item(member)], IsAny, cancellationToken);

    /// <summary>Removes members atomically. Returns the number removed.</summary>
    public Task<ObjectResult<long>> RemoveManyAsync(
        IEnumerable<KvValue> members, CancellationToken cancellationToken = default) =>
        CallMany("ZREM", Items(members), ObjectCalls.Number, ofNone: 0, cancellationToken);

    /// <summary>Removes the members in an inclusive range of scores. Returns the number removed.</summary>
    public Task<ObjectResult<long>> RemoveByScoreAsync(double min, double max, CancellationToken cancellationToken = default) =>
        Call("ZREMRANGEBYSCORE", [Word(min), Word(max)], ObjectCalls.Number, cancellationToken);

    /// <summary>Removes and returns the members with the lowest scores, or the highest if descending.</summary>
    public Task<ObjectResult<IReadOnlyList<(KvValue Member, double Score)>>> PopAsync(
        long count = 1, bool descending = false, CancellationToken cancellationToken = default) =>
        Call(descending ? "ZPOPMAX" : "ZPOPMIN", [ArgumentParser.OfInteger(count)], Pairs, cancellationToken);

    /// <summary>
    /// Enumerates all members in byte order, page by page. A member that exists throughout is returned exactly once, even if its
    /// score changes.
    /// </summary>
    /// <exception cref="KvReadException">A page could not be read, or the key holds another type.</exception>
    public IAsyncEnumerable<(KvValue Member, double Score)> ReadAllAsync(CancellationToken cancellationToken = default) =>
        All(Pair, cancellationToken);

    private static KvValue Word(double score, [CallerArgumentExpression(nameof(score))] string parameter = "") =>
        double.IsNaN(score)
            ? throw new ArgumentException("A score cannot be NaN. Nothing was sent.", parameter)
            : ObjectCalls.Word(score);

    private static (KvValue Member, double Score) Pair(Member member) => (member.Name, member.Score);

    private static IReadOnlyList<(KvValue Member, double Score)> Pairs(Reply answer) =>
        [.. ObjectCalls.Scored(answer).Select(Pair)];
}

using System.Runtime.ExceptionServices;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>
/// Runs a follower for each shard of the source, through lost connections, failovers and added or removed shards. Not
/// thread-safe, except for <see cref="OwnerOf"/>.
/// </summary>
internal sealed class ShardFollowers(Shadow shadow, WorkFolder folder, FollowRules rules, Outages outages)
{
    /// <summary>Each snapshot costs the source a fork, so a command that keeps causing them ends the import.</summary>
    private const int MaxSnapshotsForCommand = 3;

    private readonly Dictionary<int, ShardFollower> _followers = [];
    private readonly Dictionary<string, int> _failedReplays = [];
    private volatile Func<SourceKey, int>? _ownerOf;

    /// <summary>The followers, by the numbers of their shards.</summary>
    public IReadOnlyDictionary<int, ShardFollower> All => _followers;

    /// <summary>Whether each shard of the shadow copy has a follower that is past its snapshot.</summary>
    public bool AreStreaming => _followers.Count > 0 && shadow.Shards.All(
        shard => _followers.GetValueOrDefault(shard.Number) is { IsStreaming: true, Ended.IsCompleted: false });

    /// <summary>Counts the changes of the followers and of the shards.</summary>
    public int Restarts { get; private set; }

    /// <summary>Returns the number of the shard that has the key's slot, or null before the first layout.</summary>
    public int? OwnerOf(SourceKey key) => _ownerOf?.Invoke(key);

    /// <summary>Starts the followers that a layout needs, and stops the others.</summary>
    /// <exception cref="TransferAbortedException">A follower cannot continue.</exception>
    public void Update(RedisLayout layout)
    {
        var numbers = NumbersOf(layout);
        _ownerOf = key => numbers[layout.OwnerOf(key.Name.Span)];
        foreach (var (number, follower) in _followers.ToList())
        {
            var source = numbers.FirstOrDefault(pair => pair.Value == number).Key;
            var reason = follower.Ended.Exception?.InnerException;
            if (reason is not null) OnEnded(number, reason);
            else if (follower.IsConnected) outages.End(number);
            if (reason is not null || source is null || !IsSame(source, follower)) Stop(number);
        }
        foreach (var (source, number) in numbers.Where(pair => !_followers.ContainsKey(pair.Value))) Start(source, number);

        // Until the other shards have their keys, those of a removed shard would be deleted in the cluster.
        if (!_followers.Values.All(static follower => follower.IsStreaming)) return;
        foreach (var removed in shadow.Shards.Where(shard => !_followers.ContainsKey(shard.Number))) Remove(removed);
    }

    public void StopAll()
    {
        foreach (var number in _followers.Keys.ToList()) Stop(number);
    }

    /// <summary>A follower stores the IDs of the replicas when it starts, so a new replica restarts it.</summary>
    private static bool IsSame(RedisShard source, ShardFollower follower) =>
        source.Primary == follower.Source.Primary
        && (!follower.IsStreaming || source.ReplicaIds.SequenceEqual(follower.Source.ReplicaIds));

    /// <summary>A wrong match costs only a snapshot, because the primary then refuses to continue the stream.</summary>
    private Dictionary<RedisShard, int> NumbersOf(RedisLayout layout)
    {
        var unused = shadow.Shards.ToList();
        var next = unused.Select(static shard => shard.Number + 1).DefaultIfEmpty().Max();
        Dictionary<RedisShard, int> numbers = [];
        foreach (var source in layout.Shards.OrderBy(source => !unused.Exists(shard => shard.NodeIds[0] == source.PrimaryId)))
        {
            var index = unused.FindIndex(shard => shard.NodeIds[0] == source.PrimaryId);
            if (index < 0) index = unused.FindIndex(shard => shard.NodeIds.Contains(source.PrimaryId));
            numbers[source] = index < 0 ? next++ : unused[index].Number;
            if (index >= 0) unused.RemoveAt(index);
        }
        return numbers;
    }

    private void OnEnded(int number, Exception reason)
    {
        if (reason is RedisException { IsTemporary: true }) outages.Report(number, reason.Message);
        else if (reason is ReplayException failed) OnFailedReplay(failed);
        else ExceptionDispatchInfo.Throw(reason);
    }

    private void OnFailedReplay(ReplayException failed)
    {
        var problem = failed.Message.TrimEnd('.');
        var count = _failedReplays.GetValueOrDefault(failed.Command) + 1;
        if (count > MaxSnapshotsForCommand)
            throw new TransferAbortedException($"{problem}. Stop the clients that send this command.");
        _failedReplays[failed.Command] = count;
        rules.Remark($"{problem}. The import continues from a new snapshot.");
    }

    private void Start(RedisShard source, int number)
    {
        var state = shadow.Shards.FirstOrDefault(shard => shard.Number == number) ?? new ShardState(number, []);
        var shard = new ShardWriter(shadow, state with { NodeIds = [source.PrimaryId, .. source.ReplicaIds] }, rules);
        shard.Commit(state.Position);
        _followers[number] = new ShardFollower(source, shard, rules, folder.PathOf($"snapshot-{number}.rdb"));
        Restarts++;
    }

    private void Stop(int number)
    {
        _followers.Remove(number, out var follower);
        follower!.Dispose();
        Restarts++;
    }

    /// <summary>Its keys are queued, and then deleted unless another shard has them.</summary>
    private void Remove(ShardState shard)
    {
        var removed = new ShardWriter(shadow, shard, rules);
        var remaining = _followers.Keys.Sum(number => new ShardWriter(shadow, shadow[number], rules).Selected().LongCount());
        rules.CheckForLoss(before: removed.Selected().LongCount(), remaining);
        removed.DeleteAll(database: null, static (_, _) => true);
        shadow.Remove(shard.Number);
        outages.End(shard.Number);
        Restarts++;
    }
}

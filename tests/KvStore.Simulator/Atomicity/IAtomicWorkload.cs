using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Atomicity;

/// <summary>Operations across the partitions of one bucket, which record what they are told.</summary>
internal interface IAtomicWorkload
{
    BucketClient Client { get; }

    IEnumerable<string> Keys { get; }

    /// <summary>The number of acknowledged changes that span partitions.</summary>
    int Commits { get; }

    Task Fill() => Task.CompletedTask;

    /// <summary>Runs one random operation.</summary>
    Task Step(RedisConnection connection);

    /// <summary>Reads all keys of the recovered cluster, and returns the violations.</summary>
    Task<IReadOnlyList<string>> Check(RedisConnection connection);
}

using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Keys;

/// <summary>Writes the keys of a large import in restore batches, each to the leader of one partition. Thread-safe.</summary>
/// <param name="ring">Places the keys.</param>
/// <param name="send">Writes a batch.</param>
/// <param name="areSorted">Whether the keys ascend. The batches are then larger, and fewer are in flight.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class ImportBatches(Ring ring, Func<BucketName, RestoreBatch, Task> send, bool areSorted = false)
{
    /// <summary>A smaller import would have few keys for each partition.</summary>
    public const int FromKeys = 500;

    /// <summary>The size of the groups of consecutive keys that are divided into batches.</summary>
    public const int GroupKeys = 8192, GroupBytes = 4 << 20;

    /// <summary>A larger key gains nothing from a batch.</summary>
    public const int MaxKeyBytes = 16 << 10;

    /// <summary>Limits the batches in flight, because the requests of clients wait behind them.</summary>
    private readonly SemaphoreSlim _inFlight = new(areSorted ? 5 : 16);

    private ExceptionDispatchInfo? _failure;

    /// <summary>Replaces the keys. The first failure also ends the batches that have not been sent.</summary>
    public Task Write(IEnumerable<(BucketDefinition Bucket, RestoredKey Key)> keys) => Task.WhenAll(
        keys.GroupBy(entry => (entry.Bucket.Name, ring.PartitionOf(entry.Bucket.TokenOf(entry.Key.Key))), entry => entry.Key)
            .SelectMany(group => RestoreBatches.Of(group, replaces: true, areSorted)
                .Select(batch => Send(group.Key.Name, batch))));

    private async Task Send(BucketName bucket, RestoreBatch batch)
    {
        await _inFlight.WaitAsync();
        try
        {
            Volatile.Read(ref _failure)?.Throw();
            await send(bucket, batch);
        }
        catch (Exception failure)
        {
            Interlocked.CompareExchange(ref _failure, ExceptionDispatchInfo.Capture(failure), null);
            throw;
        }
        finally
        {
            _inFlight.Release();
        }
    }
}

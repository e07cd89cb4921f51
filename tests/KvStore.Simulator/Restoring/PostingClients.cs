using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Restoring;

/// <summary>Transfers in a table and in a bucket of each policy, plain writes, tagged events, and their projection.</summary>
internal sealed class PostingClients(RedisCluster cluster, PostingHistory history)
{
    public const string Siblings = "siblings", Flushed = "flushed";

    private const int Accounts = 12;

    private readonly TableSession _tables = new(cluster.World, cluster.Nodes);

    public PostingPlaces Places { get; init; } = PostingPlaces.Default;

    public int MaxPauseMilliseconds { get; init; } = 150;

    private IReadOnlyList<string> Buckets => Places.Buckets;

    private DateTimeOffset Now => World.Epoch + cluster.World.Now;

    public async Task Run(Task end)
    {
        var application = new Application(cluster.World, cluster.Nodes, cluster.World.AddMachine("application"));
        _ = Project(application);
        await Task.WhenAll(
            Task.WhenAll(Buckets.Select(bucket => cluster.Repeat(end, bucket, connection => Transfer(connection, bucket)))),
            cluster.Repeat(end, Buckets[0], connection => Set(connection, Buckets[0])),
            TransferItems(end), Task.WhenAll(PostingPlaces.Entities.Select(id => Persist(application, id, end))));
    }

    /// <summary>Flushes a bucket while the cluster is idle, so that no other write has begun a new cut.</summary>
    public async Task WriteAndFlush()
    {
        await cluster.Repeat(Task.CompletedTask, Flushed, connection => Set(connection, Flushed));
        await cluster.World.Delay(TimeSpan.FromSeconds(1.5));
        var began = Now;
        await cluster.Nodes.Flush(via: 0, BucketName.Create(Flushed));
        history.Flushes.Add((Flushed, began, Now));
    }

    private async Task<RequestResult> Post(string book, (string, int)[] legs, Func<Posting, Task<RequestResult>> send)
    {
        var result = await history.Post(book, legs, send);
        await cluster.Think(MaxPauseMilliseconds);
        return result;
    }

    private (string, int)[] DrawTransfer() => PostingHistory.Transfer(Accounts, cluster.World.Random.Next);

    private Task<RequestResult> Set(RedisConnection connection, string bucket) =>
        Post(bucket, [("", 1)], async posting => (await connection.Ask($"SET {posting.Id} 1")).Result);

    private Task<RequestResult> Transfer(RedisConnection connection, string bucket) =>
        Post(bucket, DrawTransfer(), async posting =>
        {
            connection.Send(posting.Commands);
            return (await connection.Receive(posting.Commands.Length))[^1].Result;
        });

    private async Task TransferItems(Task end)
    {
        await _tables.Until(table => table.Create(TableRequests.Global), table: Places.Table);
        while (!end.IsCompleted) await Post(RestoredBooks.Table, DrawTransfer(), Transact);
    }

    private async Task<RequestResult> Transact(Posting posting)
    {
        try
        {
            var (result, _) = await _tables.Try(
                table => table.Transact(null, [.. posting.Updates.Select(one => table.Parse(UpdateItemRequest.Parse, one))]),
                Places.Table);
            return result;
        }
        catch (TableException failure) when (failure.Error.Type is ErrorType.TransactionCanceled or ErrorType.ResourceNotFound)
        {
            return RequestResult.NotDone;
        }
    }

    private async Task Persist(Application application, string id, Task end)
    {
        for (var entity = new Entity(application, id); !end.IsCompleted;)
        {
            var result = await Post(RestoredBooks.Journal, [(id, 1)], async posting =>
                await entity.Append(posting.Id) is null ? RequestResult.Unknown : RequestResult.Done);
            if (result != RequestResult.Done) entity = new Entity(application, id);
        }
    }

    private async Task Project(Application application)
    {
        for (var offset = Offset.NoOffset(); ; await cluster.Think(500))
        {
            try
            {
                await application.Queries.EventsByTag(EntityActor.Tag, offset).SelectAsync(1, Save)
                    .RunForeach(saved => offset = saved, await application.Materializer());
            }
            catch (Exception problem) when (problem is KvException or AggregateException { InnerException: KvException })
            {
                // The query resumes from its offset.
            }
        }
    }

    private async Task<Offset> Save(EventEnvelope seen)
    {
        if (!PostingPlaces.Entities.Contains(seen.PersistenceId)) return seen.Offset;
        await cluster.Repeat(Task.CompletedTask, Buckets[^1], connection =>
            connection.Ask($"SET {RestoredBooks.ProjectionKey} {((Sequence)seen.Offset).Value}:{seen.Event}"));
        return seen.Offset;
    }
}

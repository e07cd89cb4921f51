using System.Collections.Concurrent;
using System.Net.Sockets;
using Akka.Persistence.Query;
using KvStore.Client;
using KvStore.Core.Calls;
using KvStore.Simulator.Restoring;

namespace KvStore.EndToEnd.Restoring;

/// <summary>
/// A fixed rate of requests to the first three nodes. A quarter are postings: transfers in a table and in an available and a
/// strong bucket, plain writes, and events. A projection follows the events. The rest read and write keys that are not checked.
/// </summary>
internal sealed class PostingLoad(NodeGroup cluster) : IAsyncDisposable
{
    private const string Default = "default", Strong = "strong";
    private const int Nodes = 3;

    private static readonly int Rate = TestLength.Of(100, 500), Accounts = TestLength.Of(20, 300);

    private readonly JournalApplication _application = new(cluster);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<LoadLoop> _loops = [];
    private Offset _offset = Offset.NoOffset();
    private int _requests;

    /// <summary>Sends a pipeline to a client's node and bucket, and returns the outcome of its last command.</summary>
    private delegate Task<RequestResult> Redis(params string[] commands);

    public PostingHistory History { get; } = new(() => DateTimeOffset.UtcNow);

    public ConcurrentQueue<string> Failures { get; } = [];

    public int Requests => _requests;

    /// <summary>Reads the postings in a restored cluster.</summary>
    public static async Task<RestoredBooks> Read(ProcessCluster restored)
    {
        var books = new RestoredBooks();
        using var client = await RespClient.Connect(restored.RespPort(1));
        foreach (var bucket in (string[])[Default, Strong])
        {
            Assert.Null((await client.Ask("KV.USE", bucket)).Error);
            var listed = await client.Ask("KEYS", "[^f]*");
            Assert.Null(listed.Error);
            foreach (var keys in listed.Items.Select(key => key.Text!).Chunk(100))
            {
                var replies = await client.AskAll([.. keys.Select(key => new[] { key[0] == 'a' ? "HGETALL" : "GET", key })]);
                foreach (var (key, reply) in keys.Zip(replies))
                {
                    Assert.Null(reply.Error);
                    if (key[0] != 'a') books.AddString(bucket, key, reply.Text!);
                    foreach (var pair in reply.Items.Chunk(2)) books.Add(bucket, key, pair[0].Text!, pair[1].Text!);
                }
            }
        }
        await new AccountsTable(restored.DynamoDbEndpoint(1)).ReadInto(books);
        await using var application = new JournalApplication(restored);
        await application.ReadInto(books);
        return books;
    }

    /// <summary>Starts the clients, and waits until each kind has succeeded.</summary>
    public async Task Start()
    {
        await cluster.Api(1).Put($"buckets/{Strong}?policy=strong");
        await new AccountsTable(cluster.DynamoDbEndpoint(1)).Create();
        await RingChanges.UntilAllHaveOneRing(cluster.HttpApis);
        foreach (var bucket in (string[])[Default, Strong])
            Add(Nodes, 0.05, bucket, (_, redis) => History.Post(bucket, DrawTransfer(), posting => redis(posting.Commands)));
        Add(Nodes, 0.05, Default, (_, redis) => History.Post(Default, [("", 1)], posting => redis($"SET {posting.Id} 1")));
        Add(Nodes, 0.05, Default, (turns, _) => History.Post(RestoredBooks.Table, DrawTransfer(), posting =>
            new AccountsTable(cluster.DynamoDbEndpoint(1 + turns.Client)).Transact(posting, Fail)));
        Add(JournalApplication.Entities, 0.05, Default, (turns, _) => Persist(turns.Client));
        Add(1, 0.03, Strong, (_, redis) => Project(redis));
        Add(3 * Nodes, 0.72, Default, (turns, redis) => redis(
            turns.Operation % 2 == 0 ? $"GET f{turns.Operation % 999}" : $"SET f{turns.Operation % 999} {Guid.NewGuid()}"));
        await UntilAllSucceed();
    }

    /// <summary>Waits until a new posting has been acknowledged in each of the four books.</summary>
    public Task UntilAllSucceed()
    {
        var since = DateTimeOffset.UtcNow;
        var books = History.Acknowledged.Where(posting => posting.Sent > since).DistinctBy(posting => posting.Book);
        return Waiting.Until(
            async () =>
            {
                await Task.WhenAll(_loops.Select(loop => loop.Completion).Where(ended => ended.IsCompleted));
                return books.Count() == 4;
            },
            "each kind of write succeeds");
    }

    public async Task Stop()
    {
        var stopped = _loops.ConvertAll(loop => loop.Stop());
        await _stop.CancelAsync();
        await Task.WhenAll(stopped);
        await _application.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Stop();
        _stop.Dispose();
    }

    private static (string, int)[] DrawTransfer() => PostingHistory.Transfer(Accounts, Random.Shared.Next);

    private void Fail(string error) => Failures.Enqueue($"{DateTimeOffset.UtcNow:mm:ss.fff} {error}");

    private Task<RequestResult> Persist(int entity) =>
        History.Post(RestoredBooks.Journal, [(JournalApplication.IdOf(entity), 1)], async posting =>
            await _application.Persist(entity, posting.Id, _stop.Token)
                ? RequestResult.Done
                : throw new IOException("A persistent actor has stopped."));

    private async Task Project(Redis redis)
    {
        if (await _application.TaggedAfter(_offset).WaitAsync(_stop.Token) is not [.., var last]) return;
        _offset = last.Offset;
        await redis($"SET {RestoredBooks.ProjectionKey} {JournalApplication.OffsetOf(last)}:{last.Event}");
    }

    private void Add(int clients, double share, string bucket, Func<LoadTurns, Redis, Task> request)
    {
        _loops.Add(new LoadLoop(clients) { Rate = share * Rate });
        _loops[^1].Start(turns => RunClient(turns, bucket, request));
    }

    private async Task RunClient(LoadTurns turns, string bucket, Func<LoadTurns, Redis, Task> request)
    {
        RespClient? client = null;
        while (await turns.NextAsync())
        {
            try
            {
                Interlocked.Increment(ref _requests);
                await request(turns, Send);
            }
            catch (Exception problem) when (problem is IOException or SocketException or HttpRequestException or KvException
                or OperationCanceledException or AggregateException { InnerException: KvException })
            {
                Fail(problem.Message);
                client?.Dispose();
                client = null;
            }
        }
        client?.Dispose();

        async Task<RequestResult> Send(string[] commands)
        {
            if (client is null)
            {
                client = await RespClient.Connect(cluster.RespPort(1 + (turns.Client % Nodes)));
                if (await client.Ask("KV.USE", bucket) is { Error: not null } refusal) throw new IOException(refusal.Text);
            }
            var reply = (await client.AskAll([.. commands.Select(command => command.Split(' '))]))[^1];
            if (reply.Error is null) return RequestResult.Done;
            Fail(reply.Text!);
            return TransientErrors.IsUnknown(reply.Error) ? RequestResult.Unknown : RequestResult.NotDone;
        }
    }
}

using System.Text;
using KvStore.Client.Requests;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Client.Feeds;

/// <summary>
/// Reads one bucket's change feed, and stores the position of a named reader. While the cluster cannot answer, it waits. One read
/// and one commit may run at a time.
/// </summary>
internal sealed class FeedReader(KvClient client, BucketName bucket, FeedOptions options)
{
    /// <summary>Well below the time after which a request goes to another node.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    private string? _position;
    private string _stored = "";

    /// <summary>Is told why a request has failed before it is repeated, and null once one has succeeded. It may throw.</summary>
    public Action<string?>? OnOutage { get; init; }

    /// <summary>Returns the next events. If there are none for a short time, the page is empty.</summary>
    /// <exception cref="KvException">The bucket has no feed, the position is invalid, or the account lacks a right.</exception>
    public async Task<FeedPage> Next(CancellationToken cancelled)
    {
        _position ??= await Begin(cancelled);
        var wait = client.Options.AttemptTimeout / 3 < MaxWait ? client.Options.AttemptTimeout / 3 : MaxWait;
        var request = new FeedRequest(FeedAction.Read) { Position = _position, Start = options.Start, Wait = wait };
        var page = FeedPage.Decode(await Send(request, cancelled))
            ?? throw new KvException("This client cannot read the node's events. Update the package KvStore.Client.");
        _position = page.Position;
        return page;
    }

    public async Task Commit(string position, CancellationToken cancelled)
    {
        var isStored = position.Length > 0 && position == _stored;
        if (isStored) return;
        var request = new FeedRequest(FeedAction.Commit) { Reader = options.Reader!, Position = position, Previous = _stored };
        await Send(request, cancelled);
        _stored = position;
    }

    /// <summary>Removes the stored position.</summary>
    public Task Remove(CancellationToken cancelled) => Commit(position: "", cancelled);

    /// <summary>Returns the stored position, which is empty if there is none.</summary>
    public async Task<string> Load(CancellationToken cancelled)
    {
        var stored = await Send(new FeedRequest(FeedAction.Load) { Reader = options.Reader! }, cancelled);
        return _stored = Encoding.UTF8.GetString(stored.Span);
    }

    private async Task<string> Begin(CancellationToken cancelled)
    {
        var stored = options.Reader is null ? "" : await Load(cancelled);
        return options.Position ?? stored;
    }

    private async Task<ReadOnlyMemory<byte>> Send(FeedRequest request, CancellationToken cancelled)
    {
        if (!Version7.HasFeeds((await client.RequireRing(isFresh: false, cancelled)).Level))
            throw new KvException(
                "A change feed needs release 0.6.0 or later on all nodes. Nothing was sent. Finish the upgrade.");
        while (true)
        {
            // Any node can run it, and the key only selects one. A commit is conditional, so it may be repeated like a read.
            var key = new BucketKey(bucket, Key.Create(BitConverter.GetBytes(client.NextRandom())));
            var call = new CommandCall(key, request.Encode(), client.Options.RequestTimeout) { IsRead = true, IsRaw = true };
            var outcome = await client.SendUnobserved(call, cancelled);
            if (outcome.IsRefused) throw ResultExtensions.Failure(outcome.Status, outcome.Problem);
            var isDone = outcome.Status == WriteStatus.Done;
            OnOutage?.Invoke(isDone ? null : outcome.Problem);
            if (isDone) return outcome.Raw;
            await client.Pause(RetryAfter, cancelled);
        }
    }
}

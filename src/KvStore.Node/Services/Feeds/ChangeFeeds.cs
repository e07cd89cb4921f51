using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Accounts;
using KvStore.Node.Memory;
using KvStore.Wire;

namespace KvStore.Node.Feeds;

/// <summary>
/// The change feeds of all buckets, as the HTTP API and .NET clients use them. Every failure is a <see cref="FeedException"/>.
/// Thread-safe; one for each node.
/// </summary>
internal sealed class ChangeFeeds(FeedRequests requests)
{
    /// <summary>A reader that waits asks the lists this often. An idle list answers from memory.</summary>
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(50);

    private readonly ReaderPositions _readers = new(requests);

    private Ring Ring => requests.Context.Ring;

    /// <summary>Returns the events that follow a position, as soon as there are any or the wait has ended.</summary>
    /// <param name="login">The reader's account.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="request">The position or the start, and the wait.</param>
    /// <param name="memory">Is charged for the events. The caller disposes it once they are sent.</param>
    /// <param name="cancelled">Ends the wait.</param>
    public async Task<FeedPage> Read(
        Login login, BucketName bucket, FeedRequest request, RequestMemory.Share memory, CancellationToken cancelled)
    {
        Authorize(login, bucket);
        var position = request.Position.Length == 0 ? null : Parse(request.Position, bucket);
        var until = requests.Now + request.Wait;
        while (true)
        {
            var ring = Ring;
            var definition = FeedOf(ring, bucket, position);
            var (items, next, isCurrent) = await new FeedRead(requests, ring, definition, memory).Run(position, request.Start);

            // The keys that were read may belong to another bucket of the name. The next step then starts again.
            if (!Ring.Buckets.Admits(bucket, ring.Epoch)) continue;

            // A reader that begins needs its position at once. It would miss the changes until then if this request were lost.
            var isOver = items.Count > 0 || position is null || requests.Now >= until || cancelled.IsCancellationRequested;
            Authorize(login, bucket);
            if (isOver) return new FeedPage(items, next.ToText(bucket), isCurrent);
            var hasAdvanced = !isCurrent && !next.Cursors.Lists.SequenceEqual(position!.Cursors.Lists);
            if (!hasAdvanced && next.Scan is null) await requests.Delay(PollEvery);
            position = next;
        }
    }

    /// <summary>Returns the position of a named reader, which is empty if it has none.</summary>
    public Task<string> Load(Login login, BucketName bucket, string reader)
    {
        var key = KeyOf(login, bucket, reader);
        FeedOf(Ring, bucket, position: null);
        return _readers.Load(key);
    }

    /// <summary>Replaces the position of a named reader, or removes the reader if the new one is empty.</summary>
    public Task Commit(Login login, BucketName bucket, FeedRequest request)
    {
        var key = KeyOf(login, bucket, request.Reader);
        if (request.Position.Length == 0) return _readers.Remove(key);
        Parse(request.Position, bucket);
        return _readers.Replace(key, request.Previous, request.Position);
    }

    private static void Authorize(Login login, BucketName bucket)
    {
        var refusal = login.Refusal(Access.InBucket(Role.Read, bucket).As("SCAN"))
            ?? login.Refusal(Access.ToWholeBucket(Role.Read, bucket).As("GET"))
            ?? login.Refusal(Access.ToWholeBucket(Role.Read, bucket).As("DUMP"));
        if (refusal is not null) throw new FeedException(FeedFailure.Denied, refusal);
    }

    private static FeedPosition Parse(string position, BucketName bucket) => FeedPosition.Parse(position, bucket)
        ?? throw new FeedException(
            FeedFailure.Invalid,
            $"The position is damaged, or is not one of bucket '{bucket}'. Nothing was changed. Send it as it was returned.");

    private static BucketDefinition FeedOf(Ring ring, BucketName name, FeedPosition? position)
    {
        var bucket = ring.Buckets.Find(name);
        if (bucket?.Feed is not null) return bucket;
        if (position?.IsAheadOf(ring) == true) throw FeedException.Unavailable("This node does not have the latest ring yet");
        throw bucket is null
            ? new FeedException(FeedFailure.NoBucket, BadRequestCodec.NoBucket(name))
            : new FeedException(
                FeedFailure.Invalid,
                $"Bucket '{name}' has no change feed. Nothing was done. Turn it on with kv bucket change {name} --changes 7d.");
    }

    private static BucketKey KeyOf(Login login, BucketName bucket, string reader)
    {
        Authorize(login, bucket);
        return FeedRequest.ProblemOfReader(reader) is { } problem
            ? throw new FeedException(FeedFailure.Invalid, $"{problem} Nothing was changed.")
            : ReaderBucket.KeyOf(bucket, login.Account, reader);
    }
}

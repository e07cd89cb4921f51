using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Feeds;

/// <summary>
/// Keeps the positions of named readers in the <see cref="ReaderBucket"/>. Every call may be repeated. Thread-safe.
/// </summary>
internal sealed class ReaderPositions(FeedRequests requests)
{
    public async Task<string> Load(BucketKey key) =>
        await Run(key, "GET") is Reply.Bytes position ? Encoding.UTF8.GetString(position.Value.Span) : "";

    public Task Remove(BucketKey key) => Run(key, "DEL");

    /// <summary>
    /// The condition makes one of two readers with the same name fail, before both deliver the same changes for long.
    /// </summary>
    public async Task Replace(BucketKey key, string previous, string position)
    {
        string[] condition = previous.Length == 0 ? ["NX"] : ["IFEQ", previous];
        if (await Run(key, "SET", [position, .. condition]) != Reply.None) return;

        // An earlier attempt may have succeeded.
        if (await Load(key) == position) return;
        throw new FeedException(
            FeedFailure.Conflict,
            "Another reader with this name has changed its position. Nothing was changed. Give each reader its own name.");
    }

    private async Task<Reply> Run(BucketKey key, string command, params string[] arguments)
    {
        await EnsureBucket();
        var invocation = ObjectCalls.Of(command, key.Key, arguments.Select(BytesOf));
        var reply = await requests.Run(key, invocation, replyLimit: 0);
        if (reply is not ClientProtocol.CommandDone { Result: RequestResult.Done } done
            || !ReplyCodec.TryRead(done.Answer, out var answer))
            throw new FeedException(
                FeedFailure.Temporary, "Too few nodes have confirmed the reader's position. It is safe to try again.");
        return answer is Reply.Error error
            ? throw new FeedException(FeedFailure.Invalid, $"The reader's position cannot be stored: {error.Text}")
            : answer;
    }

    private static ReadOnlyMemory<byte> BytesOf(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Also for a read, because this node's ring may lack a bucket that other nodes already use.</summary>
    private async Task EnsureBucket()
    {
        var context = requests.Context;
        if (context.Ring.Buckets.Find(ReaderBucket.Name) is not null) return;
        var creation = new RingCommands.ChangeBucket(ReaderBucket.CreationIn(context.Ring.Buckets));
        await requests.Ask(context.RingOwner, creation, requests.Timeout);
        if (context.Ring.Buckets.Find(ReaderBucket.Name) is null)
            throw FeedException.Unavailable($"The nodes have not agreed on the bucket '{ReaderBucket.Name}' yet");
    }
}

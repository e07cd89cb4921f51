using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Changes;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Objects;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Feeds;

/// <summary>The result of one attempt to read a key for a change feed.</summary>
/// <param name="Item">Null if there is nothing to deliver, or the attempt has failed.</param>
internal sealed record ContentRead(FeedItem? Item)
{
    /// <summary>The hash of the state that was read; null in a strong bucket.</summary>
    public ulong? Version { get; init; }

    /// <summary>Where the collection continues, if it has further members.</summary>
    public UnfinishedKey? Rest { get; init; }

    /// <summary>The limit with which the attempt must be repeated; 0 if it was large enough.</summary>
    public int NeededLimit { get; init; }

    public FeedException? Failure { get; init; }
}

/// <summary>
/// Reads the present content of a bucket's keys. Thread-safe.
/// <para>Invariant: a later read never returns an older state, at whichever node. A strong bucket's reads are linearizable, and
/// any other key is first read from a majority of its primaries, and repaired.</para>
/// </summary>
internal sealed class KeyContents(FeedRequests requests, BucketDefinition bucket)
{
    /// <summary>A page also ends at 1 MiB.</summary>
    private const int PageMembers = 4096;

    private readonly Quorum _majority = Quorum.OfMajorities(bucket.Quorum.N, sloppy: false);

    /// <param name="wanted">The key.</param>
    /// <param name="rest">Where a collection continues; null to begin.</param>
    /// <param name="limit">The size of a reply for which memory is reserved.</param>
    public async Task<ContentRead> Read(WantedKey wanted, UnfinishedKey? rest, int limit)
    {
        // A journal's marker is no key of the application.
        if (bucket.IsStrong && wanted.Key == JournalLayout.MarkerKey) return new ContentRead(Item: null);
        if (bucket.IsStrong) return await ReadAtLeader(wanted, rest, limit);

        var reply = await requests.Send(new ClientProtocol.Get(requests.AnyId, NameOf(wanted.Key), requests.Timeout)
        {
            Quorum = _majority,
            Monotonic = true,
            Includes = wanted.ListedBy,
            IsInspection = true,
            IsLatched = true,
            ReplyLimit = limit,
        });
        if (reply is not ClientProtocol.GetDone { Result: GetResult.Done, State: var state } done)
            return Unread(wanted.Key, reply);
        var hasPages = state.Cells.IsLarge && ObjectView.HeadOf(state) is { } head && !head.IsDeadAt(done.Time);
        var content = hasPages
            ? await ReadAtLeader(wanted, rest, limit)
            : new ContentRead(FeedItem.Of(wanted.Key, state, bucket, done.Time));
        return content with { Version = state.Hash };
    }

    private static ContentRead Unread(Key key, IWireMessage? reply) =>
        reply is ClientProtocol.CommandDone done && ReplyShortage.In(done.Answer) is { } shortage
            ? new ContentRead(Item: null) { NeededLimit = shortage.NextLimit }
            : new ContentRead(Item: null) { Failure = FeedException.OfRead($"The key {key}", reply) };

    private static ContentRead Whole(Key key, ExportPage page, bool isFirst) =>
        new(new FeedItem(isFirst ? FeedEventKind.Value : FeedEventKind.Members, key)
        {
            Type = page.Type,
            ExpiresAt = page.ExpiresAt,
            Values = page.Type == ObjectType.Bytes ? [new RestoredValue(page.Value, page.ExpiresAt)] : [],
            Members = page.Members,
            HasMore = page.Next is not null,
        })
        {
            Rest = page.Next is { } after ? new UnfinishedKey(key, page.Type, after) : null,
        };

    private static ContentRead Part(Key key, ExportPage page, IReadOnlyList<ReadOnlyMemory<byte>> names) =>
        new(new FeedItem(FeedEventKind.Members, key)
        {
            Type = page.Type,
            ExpiresAt = page.ExpiresAt,
            Members = page.Members,
            Removed = [.. names.Except(page.Members.Select(static member => member.Name), BytesComparer.Instance)],
        });

    private async Task<ContentRead> ReadAtLeader(WantedKey wanted, UnfinishedKey? rest, int limit)
    {
        var key = wanted.Key;
        var command = wanted.Members is null
            ? ExportPage.Ask(key, rest?.After, PageMembers)
            : ExportPage.AskFor(key, wanted.Members);
        var reply = await requests.Run(NameOf(key), command, limit);
        if (reply is not ClientProtocol.CommandDone { Result: RequestResult.Done } done
            || !ReplyCodec.TryRead(done.Answer, out var answer))
            return Unread(key, reply);

        // The restore's last part lists the whole key.
        if (answer == CommandErrors.PartlyRestored) return new ContentRead(Item: null);
        if (answer is Reply.Error error) return Unread(key, new ClientProtocol.BadRequest(done.Request, error.Text));
        if (ExportPage.Read(answer) is not { } page) return new ContentRead(new FeedItem(FeedEventKind.Deleted, key));
        var mustBeginAgain = wanted.Members is not null ? page.Next is not null : rest is not null && page.Type != rest.Type;
        if (mustBeginAgain) return await ReadAtLeader(new WantedKey(key), rest: null, limit);
        return wanted.Members is { } names ? Part(key, page, names) : Whole(key, page, isFirst: rest is null);
    }

    private BucketKey NameOf(Key key) => new(bucket.Name, key);
}

using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Keys;
using static KvStore.Redis.Commands.CommandTips;

namespace KvStore.Redis.Server.Commands;

/// <summary>Commands on a whole bucket, across the cluster. Listings have only the keys that the account may read.</summary>
internal static class ListingCommands
{
    /// <summary>The maximum number of keys that KEYS returns. The reply is held in memory until it is sent.</summary>
    public const int MaxKeys = 100_000;

    /// <summary>The maximum number of pages that one SCAN reads before it returns, possibly with no keys.</summary>
    private const int PagesOfScan = 32;

    /// <summary>After this many empty pages in a row, a count of all partitions is cheaper than reading on.</summary>
    private const int EmptyPagesBeforeCount = 3;

    private static readonly RespReply.Error TooMany = new("ERR",
        $"more than {MaxKeys} keys or {RespLimits.MaxReplyBytes} bytes of them match, which is too much for one reply; "
        + "nothing was changed. Use SCAN with MATCH.");

    public static IEnumerable<RespCommandInfo> All(KeySpaces spaces)
    {
        var listing = new KeyListing(spaces);
        var ahead = new Lazy<ScanReadAhead>(() => new(spaces.Gateway.Runtime));
        return
        [
            Listing(RespCommandGroup.Generic, "KEYS", 2,
                $"Scans the whole bucket and returns the matching keys, unordered. Fails above {MaxKeys} keys.",
                request => Keys(spaces, listing, request)) with { Tips = $"{AllShards} {OrderVaries}" },
            Listing(RespCommandGroup.Generic, "SCAN", -2,
                "Returns one page of keys and the cursor for the next. [MATCH pattern] [COUNT n] [TYPE t]",
                request => Scan(ahead.Value, listing, request)) with { Tips = $"{Varies} {SpecialRequest} {SpecialResponse}" },
            Listing(RespCommandGroup.Server, "DBSIZE", 1, "Returns the number of keys in the bucket.",
                request => Count(listing, request)) with { Tips = $"{AllShards} {Sum}" },
            Listing(RespCommandGroup.Generic, "RANDOMKEY", 1, "Returns a random key. The distribution is not uniform.",
                request => RandomKey(listing, request)) with { Tips = $"{AllShards} {SpecialResponse} {Varies}" },
            Flushing("FLUSHALL", "Like FLUSHDB, for all 16 databases at once. Other buckets are not affected.", spaces),
            Flushing(
                "FLUSHDB", "Empties the connection's bucket in one ring change. Refused while partitions are moving.", spaces),
        ];
    }

    private static RespCommandInfo Listing(
        RespCommandGroup group, string name, int arity, string summary, Func<RespRequest, ValueTask<RespResult>> execute) =>
        group.Async(name, arity, CommandFlags.Reads | CommandFlags.TouchesAnyKey, summary, execute)
            with { InEventual = RedisCompatibility.Eventual, InStrong = RedisCompatibility.Eventual };

    private static RespCommandInfo Flushing(string name, string summary, KeySpaces spaces) =>
        RespCommandGroup.Server.Async(
            name, -1, CommandFlags.Removes | CommandFlags.TouchesAnyKey | CommandFlags.NeedsMajority, summary,
            request => Flush(spaces, request))
            with { InEventual = RedisCompatibility.Exact, Tips = $"{AllShards} {AllSucceeded}" };

    private static async ValueTask<RespResult> Keys(KeySpaces spaces, KeyListing listing, RespRequest request)
    {
        var pattern = request.Arguments[0];
        if (pattern.Length > GlobPattern.MaxBytes) return RespArguments.PatternTooLong;
        var found = new List<RespReply>();
        var bytes = 0L;
        var fits = true;
        bool IsTooMuch() => found.Count > MaxKeys || bytes > RespLimits.MaxReplyBytes;
        var occupied = await listing.Occupied(request.Bucket, request.Cancelled, request.Session.Share());
        var problem = await listing.Preferring(pattern).Each(request.Bucket, keys =>
        {
            var before = found.Count;
            Add(found, Readable(request, keys), pattern);
            for (var i = before; i < found.Count; i++) bytes += found[i].Size;
            return !IsTooMuch() && (fits = request.Memory?.TryHold(bytes) != false);
        }, request.Cancelled, occupied);
        if (!fits)
        {
            // The listing cannot pause, so it starts again with the memory of the largest reply.
            found.Clear();
            if (await request.Memory!.Hold(RespLimits.MaxReplyBytes)) return await Keys(spaces, listing, request);
            problem = ReplyMemory.Busy;
        }
        return problem is not null ? RespArguments.Error(problem) : IsTooMuch() ? TooMany : new RespReply.Array(found);
    }

    /// <summary>The nodes' counts include every key, so those of a limited account are found by a scan.</summary>
    private static async ValueTask<RespResult> Count(KeyListing listing, RespRequest request)
    {
        var share = request.Session.Share();
        var count = 0L;
        var problem = default(Problem);
        if (ReadsAll(request)) (await listing.Count(request.Bucket, request.Cancelled, share)).TryGet(out count, out problem);
        else problem = await listing.Each(request.Bucket, CountPage, request.Cancelled, share);
        return problem is null ? RespArguments.Integer(count) : RespArguments.Error(problem);

        bool CountPage(IReadOnlyList<Key> keys)
        {
            count += Readable(request, keys).Count();
            return true;
        }
    }

    private static async ValueTask<RespResult> RandomKey(KeyListing listing, RespRequest request)
    {
        var share = request.Session.Share();
        if (!(await listing.Some(request.Bucket, request.Cancelled, share)).TryGet(out var some, out var problem))
            return RespArguments.Error(problem);
        List<Key> keys = [.. Readable(request, some)];
        if (keys.Count == 0 && some.Count > 0)
            problem = await listing.Each(
                request.Bucket, page => (keys = [.. Readable(request, page)]).Count == 0, request.Cancelled, share);
        return problem is not null ? RespArguments.Error(problem)
            : keys.Count == 0 ? RespReply.Null
            : new RespReply.Bulk(keys[request.Session.Runtime.Random.Next(keys.Count)].Memory);
    }

    private static async ValueTask<RespResult> Scan(ScanReadAhead ahead, KeyListing listing, RespRequest request)
    {
        if (!ScanOptions.TryParse(request.Arguments, out var options, out var wrong)) return Replies.Of(wrong);
        var found = new List<RespReply>();
        IReadOnlySet<PartitionId>? share = request.Session.Share();
        listing = listing.Preferring(options.Pattern);
        var next = options.IsOfOtherType ? null : listing.Within(share, options.From);

        // With a filter, empty pages say nothing about the partitions.
        var maySkipEmpty = options is { Pattern: null, Only: null };
        var emptyPages = 0;
        for (var pages = 0; next is { } from && found.Count < options.Count && pages < PagesOfScan; pages++)
        {
            if (!(await listing.ScanPage(ahead, request.Bucket, from, options.Count, options.Only, request.Cancelled))
                .TryGet(out var page, out var problem))
                return RespArguments.Error(problem);
            Add(found, Readable(request, page.Keys), options.Pattern);
            emptyPages = page.Keys.Count == 0 ? emptyPages + 1 : 0;
            if (emptyPages == EmptyPagesBeforeCount && maySkipEmpty)
            {
                share = await listing.Occupied(request.Bucket, request.Cancelled, share);
                maySkipEmpty = false;
            }
            next = listing.Within(share, page.Next);
        }
        return new RespReply.Array([RespReply.OfText((next ?? ScanPosition.Start).ToString()), new RespReply.Array(found)]);
    }

    private static async ValueTask<RespResult> Flush(KeySpaces spaces, RespRequest request)
    {
        var arguments = request.Arguments;
        if (arguments.Count > 1 || (arguments.Count == 1 && RespArguments.Keyword(arguments[0]) is not ("SYNC" or "ASYNC")))
            return RespArguments.Syntax;
        if (request.Session.HasSelected == false)
        {
            return new RespReply.Error("ERR",
                $"this connection has selected a database that does not exist, and {request.Name} would empty database 0; "
                + "nothing was done, SELECT 0 first if that is intended");
        }
        var change = request.Name == "FLUSHALL" && request.Session.DatabaseCount > 1
            ? new BucketChange.Empty(request.Session.Bucket) { WithDatabases = true }
            : new BucketChange.Empty(request.Bucket);
        return await spaces.Changes.Make(change, request.Cancelled) is { } problem ? RespArguments.Error(problem) : RespReply.Ok;
    }

    private static bool ReadsAll(RespRequest request) =>
        request.Session.Rights.Allows(Access.ToWholeBucket(Role.Read, request.Bucket));

    private static IEnumerable<Key> Readable(RespRequest request, IEnumerable<Key> keys) => ReadsAll(request)
        ? keys
        : keys.Where(key => request.Session.Rights.Allows(Access.ToKey(Role.Read, request.Bucket, key.Span)));

    private static void Add(List<RespReply> found, IEnumerable<Key> keys, ReadOnlyMemory<byte>? pattern)
    {
        foreach (var key in keys)
        {
            if (pattern is not { } wanted || GlobPattern.Matches(wanted.Span, key.Span))
                found.Add(new RespReply.Bulk(key.Memory));
        }
    }
}

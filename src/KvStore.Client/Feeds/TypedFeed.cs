using System.Runtime.CompilerServices;
using KvStore.Client.Typed;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Streams;
using KvStore.Transport;

namespace KvStore.Client.Feeds;

/// <summary>Turns the pages of a change feed into the batches of a <see cref="Bucket{T}"/>.</summary>
internal sealed class TypedFeed<T>(KvClient client, BucketName bucket, TypedKeys<T> values, FeedOptions options)
{
    public async IAsyncEnumerable<FeedBatch<T>> Batches([EnumeratorCancellation] CancellationToken cancelled)
    {
        await values.CheckMerge(cancelled);
        var reader = new FeedReader(client, bucket, options);
        FeedPage? last = null;
        while (true)
        {
            var page = await reader.Next(cancelled);

            // A position moves without events too. If it were never stored, it would one day precede the retained changes.
            var isNews = page.Items.Count > 0 || page.Position != last?.Position || page.IsCurrent != last.IsCurrent;
            last = page with { Items = [] };
            if (isNews) yield return BatchOf(page, reader);
        }
    }

    private static FeedMember MemberOf(Member member, ObjectType type) => type switch
    {
        ObjectType.SortedSet => new FeedMember(member.Name) { Score = member.Score },
        ObjectType.Array => new FeedMember(ArrayCells.IndexOf(member)) { Value = member.Value },
        ObjectType.Stream => new FeedMember(member.Name)
        {
            Fields = [.. StreamPages.FieldsOf(member).Chunk(2).Select(FieldOf)],
        },
        _ => new FeedMember(member.Name) { Value = member.Value, ExpiresAt = KeyDescription.ExpiryOf(member.ExpiresAt) },
    };

    private static KeyValuePair<KvValue, KvValue> FieldOf(ReadOnlyMemory<byte>[] pair) => new(pair[0], pair[1]);

    private FeedBatch<T> BatchOf(FeedPage page, FeedReader reader)
    {
        var position = page.Position;
        return new FeedBatch<T>([.. page.Items.Select(EventOf)], position, options.Reader is null ? null : Commit)
        {
            IsCurrent = page.IsCurrent,
        };

        Task Commit(CancellationToken cancelled) => CallerContext.Without(() => reader.Commit(position, cancelled));
    }

    private FeedEvent<T> EventOf(FeedItem item)
    {
        var siblings = item.Values.Select(static value => value.Bytes).ToList();
        return new FeedEvent<T>(item.Kind, item.Key, () => values.ValueOf(item.Key, siblings))
        {
            Type = item.Type,
            Siblings = [.. siblings.Select(static bytes => new KvValue(bytes))],
            ExpiresAt = KeyDescription.ExpiryOf(item.ExpiresAt),
            Members = [.. VisibleMembers.Of(item.Type, item.Members).Select(member => MemberOf(member, item.Type))],
            Removed = [.. item.Removed.Select(static name => new KvValue(name))],
            HasMore = item.HasMore,
        };
    }
}

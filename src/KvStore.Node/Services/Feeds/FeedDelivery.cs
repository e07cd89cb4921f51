using KvStore.Core.Changes;
using KvStore.Node.Memory;

namespace KvStore.Node.Feeds;

/// <summary>
/// Collects the events of one reply. It reads keys concurrently, and adds them in order until the reply is large or late. Used by
/// one request; not thread-safe.
/// </summary>
internal sealed class FeedDelivery(FeedRequests requests, KeyContents contents, RequestMemory.Share memory)
{
    /// <summary>A wave takes as long as its slowest read, so smaller ones fall behind the writers of a strong bucket.</summary>
    private const int KeysAtOnce = 512;

    /// <summary>A key with a larger reply is read again on its own, so the concurrent reads need little memory.</summary>
    private const int SmallReplyBytes = 16 << 10;

    private const int PartBytes = 1 << 20;

    /// <summary>A .NET client turns to another node after 1.5 s, and a reply has up to two parts.</summary>
    private static readonly TimeSpan PartTime = TimeSpan.FromMilliseconds(300);

    private long _bytes, _fullAtBytes;
    private TimeSpan _fullAt;

    public List<FeedItem> Items { get; } = [];

    /// <summary>The identities of the entries that the events have settled.</summary>
    public List<ulong> Settled { get; } = [];

    /// <summary>Set if the last event is a part of a collection. No other key may follow.</summary>
    public UnfinishedKey? Rest { get; private set; }

    public bool IsFull => Rest is not null || _bytes >= _fullAtBytes || requests.Now >= _fullAt;

    /// <summary>Gives the changes or the snapshot its own share of the reply, so that neither starves the other.</summary>
    public void BeginPart()
    {
        _fullAtBytes = _bytes + PartBytes;
        _fullAt = requests.Now + PartTime;
    }

    public async Task Continue(UnfinishedKey rest)
    {
        var wanted = new WantedKey(rest.Key);
        var content = await ReadAlone(wanted, rest, 2 * PartBytes);
        Add(wanted, content.Failure is null ? content : throw content.Failure);
    }

    /// <summary>Returns the number of keys, from the first on, that it has added. That is at least one.</summary>
    /// <exception cref="FeedException">The first key cannot be read.</exception>
    public async Task<int> Add(IReadOnlyList<WantedKey> keys)
    {
        var added = 0;
        foreach (var wave in keys.Chunk(KeysAtOnce))
        {
            var reserved = (long)wave.Length * SmallReplyBytes;
            await Reserve(reserved);
            var read = await Task.WhenAll(wave.Select(key => contents.Read(key, rest: null, SmallReplyBytes)));
            memory.Change(-reserved);
            foreach (var (wanted, attempt) in wave.Zip(read))
            {
                var needsMore = attempt.NeededLimit > 0;
                if (needsMore && added > 0 && IsFull) return added;
                var content = needsMore ? await ReadAlone(wanted, rest: null, attempt.NeededLimit) : attempt;
                if (content.Failure is not null) return added > 0 ? added : throw content.Failure;
                Add(wanted, content);
                added++;
                if (Rest is not null) return added;
            }
            if (IsFull) break;
        }
        return added;
    }

    private void Add(WantedKey wanted, ContentRead content)
    {
        if (content.Item is not { } item) return;
        Items.Add(item);
        Settled.AddRange(wanted.SettledBy(content.Version));
        Rest = content.Rest;
        _bytes += item.Bytes;
        memory.Change(RequestMemory.CopiesOfReply * item.Bytes);
    }

    private async Task<ContentRead> ReadAlone(WantedKey wanted, UnfinishedKey? rest, int limit)
    {
        while (true)
        {
            var reserved = (long)RequestMemory.CopiesOfReply * limit;
            await Reserve(reserved);
            var content = await contents.Read(wanted, rest, limit);
            memory.Change(-reserved);
            if (content.NeededLimit == 0) return content;

            // The limit grows with each attempt, and no reply exceeds the largest state.
            limit = Math.Max(content.NeededLimit, limit + (limit / 2));
        }
    }

    private async Task Reserve(long bytes)
    {
        if (!await memory.TakeSoon(bytes, input: 0, requests.Time))
            throw FeedException.Unavailable("The node is short of memory");
    }
}

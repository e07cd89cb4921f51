using KvStore.Core.Identity;
using static KvStore.Wire.BatchProtocol;
using static KvStore.Wire.ReplicaProtocol;

namespace KvStore.Wire.Formats;

/// <summary>
/// The messages of <see cref="BatchProtocol"/>: numbers 82 to 84, and 193. An entry omits the fields that it shares with the one
/// before.
/// </summary>
internal static class EntryFormats
{
    private const int MinRead = 3, MinStore = 8, MinReply = 1, MinCommit = 4;

    /// <summary>The flags of a store. Each announces a field, except <see cref="WholeStore"/>, which stands alone.</summary>
    private const byte NewEpoch = 1, NewBudget = 2, NewBucket = 4, NewLeader = 8, WholeStore = 16;

    /// <summary>The flag of a store whose read clock is the clock of its state, and so need not be repeated.</summary>
    private const byte Overwrite = 32;

    /// <summary>The kinds of reply, in the low bits of its index.</summary>
    private const int Acknowledged = 0, Durable = 1, StoredBytes = 2, WholeReply = 3, ChangingBytes = 4;
    private const int StoredHeader = 5, ChangingHeader = 6, KindBits = 3;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ReadKeys>(82, WriteReads, ReadReads),
        new MessageFormat<StoreKeys>(83, WriteStores, ReadStores) { CopiesBytes = true },
        new MessageFormat<EntryReplies>(84, WriteReplies, ReadReplies),
        new MessageFormat<CommitParts>(193, WriteCommits, ReadCommits),
    ];

    private static void WriteReads(WireWriter writer, ReadKeys message)
    {
        writer.Epoch(message.Epoch);
        writer.Budget(message.Budget);
        writer.Count(message.Count);
        var bucket = BucketName.Default;
        foreach (var (partition, key, _, _) in message.Entries)
        {
            var isNewBucket = key.Bucket != bucket;
            writer.Count((partition.Value << 1) | (isNewBucket ? 1 : 0));
            if (isNewBucket) writer.Bucket(bucket = key.Bucket);
            writer.Bytes(key.Key.Span);
        }
        var acceptsHeaders = Array.Exists(message.Entries, static entry => entry.AcceptsHeader);
        if (!acceptsHeaders && Array.TrueForAll(message.Entries, static entry => entry.MaxBytes == 0)) return;
        foreach (ref var entry in message.Entries.AsSpan()) writer.Count(entry.MaxBytes);
        if (!acceptsHeaders) return;
        foreach (ref var entry in message.Entries.AsSpan()) writer.Flag(entry.AcceptsHeader);
    }

    private static ReadKeys ReadReads(ref WireReader reader)
    {
        var epoch = reader.Epoch();
        var budget = reader.Budget();
        var bucket = BucketName.Default;
        var entries = new ReadEntry[ReadCount(ref reader, MinRead)];
        for (var i = 0; i < entries.Length; i++)
        {
            var head = reader.Count((PartitionId.MaxCount << 1) - 1);
            if ((head & 1) != 0) bucket = reader.Bucket();
            entries[i] = new ReadEntry(new PartitionId(head >> 1), new BucketKey(bucket, reader.BareKey()));
        }
        if (reader.HasMore)
            foreach (ref var entry in entries.AsSpan()) entry = entry with { MaxBytes = reader.Count(int.MaxValue) };
        if (reader.HasMore)
            foreach (ref var entry in entries.AsSpan()) entry = entry with { AcceptsHeader = reader.Flag() };
        return new ReadKeys(epoch, budget, entries);
    }

    private static void WriteStores(WireWriter writer, StoreKeys message)
    {
        writer.Count(message.Count);
        var epoch = RingEpoch.None;
        var budget = TimeSpan.Zero;
        var bucket = BucketName.Default;
        var leader = NodeId.None;
        foreach (var store in message.Entries)
        {
            var isOverwrite = store.ReadClocks is [var clock] && clock.Equals(store.Set.Context);
            if (store is not { FallbackFor: null, Answers.IsEmpty: true, Others.IsEmpty: true, OnlyRemoves: false }
                || store.LacksValue || !(store.ReadClocks.IsEmpty || isOverwrite))
            {
                writer.Byte(WholeStore);
                writer.Enclosed(store, ReplicaFormats.WriteStore);
                continue;
            }
            var flags = (store.Epoch != epoch ? NewEpoch : 0) | (store.Budget != budget ? NewBudget : 0)
                | (store.Key.Bucket != bucket ? NewBucket : 0) | (store.Term.Leader != leader ? NewLeader : 0)
                | (isOverwrite ? Overwrite : 0);
            writer.Byte((byte)flags);
            if ((flags & NewEpoch) != 0) writer.Epoch(epoch = store.Epoch);
            if ((flags & NewBudget) != 0) writer.Budget(budget = store.Budget);
            if ((flags & NewBucket) != 0) writer.Bucket(bucket = store.Key.Bucket);
            if ((flags & NewLeader) != 0) writer.Node(leader = store.Term.Leader);
            writer.Number(store.Term.Number);
            writer.Partition(store.Partition);
            writer.Bytes(store.Key.Key.Span);
            writer.State(store.Set);
        }
    }

    /// <summary>Copies each entry's bytes, so that a key or state that a replica caches does not retain the others.</summary>
    private static StoreKeys ReadStores(ref WireReader reader)
    {
        var entries = new StoreReplica[ReadCount(ref reader, MinStore)];
        var epoch = RingEpoch.None;
        var budget = TimeSpan.Zero;
        var bucket = BucketName.Default;
        var leader = NodeId.None;
        for (var i = 0; i < entries.Length; i++)
        {
            var flags = reader.Choice(last: Overwrite | NewEpoch | NewBudget | NewBucket | NewLeader);
            if (flags == WholeStore)
            {
                entries[i] = ReadWholeStore(reader.CopyOfBytes(WireLimits.MaxMessage));
                continue;
            }
            if ((flags & WholeStore) != 0) throw new WireFormatException("A whole store has further flags.");
            if ((flags & NewEpoch) != 0) epoch = reader.Epoch();
            if ((flags & NewBudget) != 0) budget = reader.Budget();
            if ((flags & NewBucket) != 0) bucket = reader.Bucket();
            if ((flags & NewLeader) != 0) leader = reader.Node();
            var term = new Term(reader.Number(long.MaxValue), leader);
            var partition = reader.Partition();
            var own = reader.CopyOfFields(2);
            var key = new BucketKey(bucket, own.BareKey());
            var state = own.State();
            var isOverwrite = (flags & Overwrite) != 0;
            entries[i] = new StoreReplica(epoch, partition, key, state, FallbackFor: null, budget)
            {
                Term = term,
                ReadClocks = isOverwrite ? [state.Context] : [],
            };
        }
        return new StoreKeys(entries);
    }

    private static StoreReplica ReadWholeStore(byte[] bytes)
    {
        var reader = new WireReader(bytes);
        var store = ReplicaFormats.ReadStore(ref reader);
        reader.PassOverLaterFields();
        return store.FallbackFor is null ? store : throw new WireFormatException("A batch has no entries for a fallback.");
    }

    private static void WriteReplies(WireWriter writer, EntryReplies message)
    {
        writer.Node(message.Node);
        writer.Count(message.Replies.Length);
        foreach (var entry in message.Replies)
        {
            var (index, reply, stored) = entry;
            var kind = reply switch
            {
                null when entry.IsHeader => entry.IsChanging ? ChangingHeader : StoredHeader,
                null => entry.IsChanging ? ChangingBytes : StoredBytes,
                ReplicaStored done when done.Node == message.Node => done.Durable ? Durable : Acknowledged,
                _ => WholeReply,
            };
            writer.Count((index << KindBits) | kind);
            if (reply is null) writer.Bytes(stored.Span);
            else if (kind == WholeReply) writer.Enclosed((IWireMessage)reply, WireCodec.WriteNumbered);
        }
    }

    private static EntryReplies ReadReplies(ref WireReader reader)
    {
        var node = reader.Node();
        var replies = new EntryReply[ReadCount(ref reader, MinReply)];
        ReplicaStored? acknowledged = null, durable = null;
        for (var i = 0; i < replies.Length; i++)
        {
            var head = reader.Count((MaxEntries << KindBits) - 1);
            var index = head >> KindBits;
            var kind = head & ((1 << KindBits) - 1);
            replies[i] = kind switch
            {
                Acknowledged => new EntryReply(index, acknowledged ??= new ReplicaStored(node, Durable: false)),
                Durable => new EntryReply(index, durable ??= new ReplicaStored(node, Durable: true)),
                StoredBytes or ChangingBytes or StoredHeader or ChangingHeader =>
                    new EntryReply(index, Message: null, reader.Bytes(WireLimits.MaxState))
                    {
                        IsChanging = kind is ChangingBytes or ChangingHeader,
                        IsHeader = kind is StoredHeader or ChangingHeader,
                    },
                WholeReply => new EntryReply(index, reader.Enclosed(WireCodec.ReadReplicaReply)),
                _ => throw new WireFormatException("A reply has an unknown kind."),
            };
        }
        return new EntryReplies(node, replies);
    }

    private static void WriteCommits(WireWriter writer, CommitParts message)
    {
        writer.Count(message.Count);
        foreach (var commit in message.Entries)
        {
            writer.Partition(commit.Partition);
            writer.Request(commit.Transaction);
            writer.Number(commit.Stamp);
        }
    }

    private static CommitParts ReadCommits(ref WireReader reader)
    {
        var entries = new PartCommit[ReadCount(ref reader, MinCommit)];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = new PartCommit(reader.Partition(), reader.Request(), reader.Number());
        return new CommitParts(entries);
    }

    private static int ReadCount(ref WireReader reader, int entrySize)
    {
        var count = reader.Items(MaxEntries, entrySize);
        return count > 0 ? count : throw new WireFormatException("A batch is empty.");
    }
}

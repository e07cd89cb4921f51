using KvStore.Storage.Format;
using KvStore.Storage.Iterators;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Tests.Memory;

public class BatchInsertionSpec
{
    /// <summary>Keys of extreme bytes repeat, extend each other, and end at every offset of a word.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(6)]
    [InlineData(13)]
    public void Batches_mixed_with_single_entries_are_found_in_order(int sharedBytes)
    {
        var random = new Random(sharedBytes);
        using var pool = new ArenaPool(4096, 2);
        var memtable = new MemTable(pool, new FileNumber(1), expectedBytes: 1 << 20);
        var written = new List<byte[]>();
        while (written.Count < 4000)
        {
            var first = new SequenceNumber((ulong)written.Count + 1);
            var batch = new WriteBatch();
            for (int left = random.Next(1, 40); left > 0; left--)
                batch.Put(NextKey(), written[^1]);
            memtable.AddBatch(first, batch.Operations);
            memtable.Add(first + (ulong)batch.Count, ValueKind.Put, NextKey(), written[^1]);
        }

        written.Sort((left, right) => InternalKey.Compare(left, right));
        using InternalIterator walk = memtable.NewIterator(), search = memtable.NewIterator();
        walk.SeekToFirst();
        foreach (byte[] key in written)
        {
            search.Seek(key);
            var sink = default(ArraySink);
            byte[] lookup = InternalKey.ToArray(InternalKey.UserKey(key), InternalKey.Sequence(key), ValueKind.Lookup);
            Assert.Equal(LookupState.Found, memtable.Get(lookup, SequenceNumber.Zero, ref sink));
            Assert.True(walk.Key.SequenceEqual(key) && search.Key.SequenceEqual(key) && key.AsSpan().SequenceEqual(sink.Value));
            walk.Next();
        }

        Assert.False(walk.Valid);
        memtable.Release();

        byte[] NextKey()
        {
            var key = new byte[sharedBytes + random.Next(1, 13)];
            for (int i = 0; i < key.Length; i++)
                key[i] = i < sharedBytes || random.Next(2) == 0 ? byte.MaxValue : byte.MinValue;
            written.Add(InternalKey.ToArray(key, new SequenceNumber((ulong)written.Count + 1), ValueKind.Put));
            return key;
        }
    }
}

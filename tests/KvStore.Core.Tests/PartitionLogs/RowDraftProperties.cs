using KvStore.Core.Rows;

namespace KvStore.Core.Tests.PartitionLogs;

public sealed class RowDraftProperties
{
    [Fact]
    public void A_draft_reads_as_the_rows_do_after_its_writes()
    {
        Seeds.Run(0, 300, fresh: 3_000, seed =>
        {
            var random = new Random(seed);
            byte[] AnyKey() => [.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => (byte)random.Next(4))];
            RowWrite AnyWrite() => random.Next(8) switch
            {
                0 => RowWrite.Delete(new RowRange(AnyKey(), AnyKey())),
                1 or 2 => RowWrite.Delete(AnyKey()),
                _ => RowWrite.Put(AnyKey(), new[] { (byte)random.Next(256) }),
            };
            var below = MemoryLog.Empty.With(Enumerable.Range(0, 15).Select(_ => AnyWrite()));
            var draft = new RowDraft(below);
            var model = below;
            var writes = new List<RowWrite>();
            for (var step = 0; step < 12; step++)
            {
                var write = AnyWrite();
                var key = AnyKey();
                var range = new RowRange(AnyKey(), AnyKey());
                var descending = random.Next(2) == 0;
                draft.Apply(write);
                model = model.With([write]);
                Assert.Equal(
                    (model.TryGet(key, out var expected), Hex(expected)), (draft.TryGet(key, out var actual), Hex(actual)));
                Assert.Equal(model.Scan(range, descending).Select(Text), draft.Scan(range, descending).Select(Text));

                writes.Add(write);
                var applied = AppliedRows.Of(below, [.. writes.Chunk(3)]);
                Assert.Equal((model.TryGet(key, out _), Hex(expected)), (applied.TryGet(key, out actual), Hex(actual)));
                Assert.Equal(model.Scan(range, descending).Select(Text), applied.Scan(range, descending).Select(Text));
            }
            Assert.Equal(model.Listing, below.With(draft.ToWrites()).Listing);
        });
    }

    private static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexString(bytes.Span);

    private static string Text(Row row) => $"{Hex(row.Key)}={Hex(row.Value)}";
}

using KvStore.Parsers;
using KvStore.Storage.Format;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Tests.Tables;

/// <summary>
/// Any block with a valid checksum yields entries or a corruption error. No byte outside the block is read or used as a length.
/// </summary>
public sealed unsafe class GeneratedBlocksSpec
{
    /// <summary>An entry of a few bytes may share a long key, which is copied for backward iteration.</summary>
    private const int BytesPerByte = 4_000;

    private static readonly byte[] Target = InternalKey.ToArray("key005"u8, new SequenceNumber(50), ValueKind.Lookup);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Any_bytes_are_a_block_or_damage(bool hasPointIndex) =>
        ParserFuzzer.Run([Block(hasPointIndex), Block(hasPointIndex, 1)], bytes =>
        {
            byte* memory = BlockMemory.Allocate(bytes.Length);
            try
            {
                bytes.CopyTo(new Span<byte>(memory, bytes.Length));
                return BlockView.TryOpen(memory, bytes.Length, out BlockView block) && IsWalked(block) & IsSearched(block);
            }
            finally
            {
                BlockMemory.Free(memory);
            }
        }, BytesPerByte);

    private static bool IsWalked(BlockView block)
    {
        var cursor = new BlockCursor();
        cursor.Reset(block);
        bool isWhole = cursor.SeekToFirst();
        while (isWhole && cursor.Valid)
            isWhole = cursor.Next();
        bool isWholeBackwards = cursor.SeekToLast();
        while (isWholeBackwards && cursor.Valid)
            isWholeBackwards = cursor.Prev();
        return isWhole & isWholeBackwards & cursor.Seek(Target);
    }

    private static bool IsSearched(BlockView block)
    {
        fixed (byte* key = Target)
        {
            int length = Target.Length - InternalKey.TrailerSize;
            ulong trailer = InternalKey.Trailer(Target);
            return BlockSearch.FindPoint(block, key, length, trailer, UserKeyHash.Of(key, length), out _) != BlockMatch.Damaged
                & BlockSearch.Find(block, key, length, trailer, out _) != BlockMatch.Damaged;
        }
    }

    private static byte[] Block(bool hasPointIndex, int restartInterval = 16)
    {
        var builder = new BlockBuilder(restartInterval, hasPointIndex);
        for (int i = 0; i < 40; i++)
        {
            byte[] key = Entry.Bytes($"key{i:D3}");
            byte tag = BlockSearch.TagOf(UserKeyHash.Of(key));
            builder.Add(key, InternalKey.Pack(new SequenceNumber(1), ValueKind.Put), Entry.Bytes($"value {i}"), tag);
        }
        return builder.Finish().ToArray();
    }
}

using System.Buffers;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Tests.Objects;

public sealed class PackedStringsSpec
{
    [Theory]
    [InlineData(PackedStrings.MinCount - 1, 10, false)]
    [InlineData(PackedStrings.MinCount, 0, true)]
    [InlineData(PackedStrings.MaxCount, 10, true)]
    [InlineData(PackedStrings.MaxCount + 1, 10, false)]
    [InlineData(100, 1000, true)]
    [InlineData(100, 2000, false)]
    public void A_range_has_the_same_items_and_encoding_whether_or_not_it_is_packed(int count, int valueBytes, bool isPacked)
    {
        var random = new Random(1);
        var members = new Member[count];
        for (var i = 0; i < count; i++) members[i] = new Member(default, random.GetItems<byte>([0, 4, 200], valueBytes));
        var plain = Encode(MemberReplies.List(members.Select(MemberReplies.Value)));

        var range = MemberReplies.Strings(members, static member => member.Value, count);
        Assert.True(ReplyCodec.TryRead(plain, out var decoded));

        Assert.All([range, (Reply.List)decoded], list =>
        {
            Assert.Equal(isPacked, list.Items is PackedStrings);
            Assert.Equal(plain, Encode(list));
            Assert.Equal(plain, Encode(new Reply.List([.. list.Items])));
        });
    }

    [Fact]
    public void A_list_with_another_kind_of_item_or_a_missing_byte_is_not_packed()
    {
        var strings = Enumerable.Repeat<Reply>(new Reply.Bytes(new byte[3]), PackedStrings.MinCount).ToList();
        var mixed = Encode(new Reply.List([.. strings, Reply.None]));

        Assert.True(ReplyCodec.TryRead(mixed, out var decoded));
        Assert.Equal(Reply.None, ((Reply.List)decoded).Items[^1]);
        Assert.False(ReplyCodec.TryRead(Encode(new Reply.List(strings)).AsMemory(..^1), out _));
    }

    private static byte[] Encode(Reply reply)
    {
        var bytes = new ArrayBufferWriter<byte>();
        ReplyCodec.Write(bytes, reply);
        return bytes.WrittenSpan.ToArray();
    }
}

using KvStore.Core.Causality;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Causality;

public sealed class StateHeaderSpec
{
    [Theory]
    [InlineData(StateHeader.MinStateBytes, 0)]
    [InlineData(16_383, 1)]
    [InlineData(16_384, 127)]
    [InlineData(3_000_000, long.MaxValue)]
    public void A_header_is_the_whole_state_but_its_value(int valueBytes, long expiresAt)
    {
        var version = Sibling.OfValue(Dot(A, 300), new byte[valueBytes]).With(new RequestId(5, 200), new(1 << 20), expiresAt);
        var state = Single(B, 1).Update(VersionVector.Of(Dot(B, 1)), version);
        var stored = BytesOf(state);

        var header = stored.AsSpan(0, StateHeader.LengthIn(stored));

        Assert.Equal(stored.Length - valueBytes, header.Length);
        Assert.Equal(BytesOf(state.WithoutValues()), BytesOf(StateHeader.Decode(header)!));
        Assert.False(SiblingSetCodec.TryRead(header.ToArray(), out _));
    }

    [Fact]
    public void A_short_or_damaged_state_or_one_with_siblings_has_no_header()
    {
        var single = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Dot(A, 1), new byte[1000]));
        var stored = BytesOf(single);

        Assert.Equal(0, StateHeader.LengthIn(BytesOf(Single(A, 1))));
        Assert.Equal(0, StateHeader.LengthIn(BytesOf(single.Update(VersionVector.Empty, Value(B, 1)))));
        Assert.Equal(0, StateHeader.LengthIn(stored.AsSpan(..^1)));
        Assert.Equal(0, StateHeader.LengthIn([.. stored, 0]));
        Assert.False(StateHeader.Matches([], stored));
    }

    private static byte[] BytesOf(SiblingSet state)
    {
        var buffer = new byte[SiblingSetCodec.MaxSize(state)];
        return buffer[..SiblingSetCodec.Write(buffer, state)];
    }
}

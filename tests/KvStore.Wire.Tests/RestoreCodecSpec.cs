using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Parsers;

namespace KvStore.Wire.Tests;

public sealed class RestoreCodecSpec
{
    private static readonly RestoredKey Cart = new(Key.Of("c"), [new(new byte[] { 0xFF }, 5), new(default)]),
        Origin = new(Key.Of("d"), [], Version: 7);
    private static readonly byte[] Bytes = RestoreCodec.Encode(new RestoreBatch([Cart, Origin], Replaces: true));

    private static readonly RestoredKey Tags = new(Key.Of("t"), [new(default, 5)])
    {
        Part = new RestoredPart(Members.Empty(ObjectType.Set).With(new byte[] { 0xEE }), Source: 9, IsLast: false),
    };

    private static readonly byte[] WithObject = RestoreCodec.Encode(
        new RestoreBatch([Origin, Tags], Replaces: false) { RunId = 8 });

    [Fact]
    public void A_batch_with_an_object_has_these_bytes_and_is_read_from_them()
    {
        Assert.True(RestoreCodec.TryRead(WithObject, out var read));
        Assert.Equal("53000201640700017400010005080003090100040101EE00", Convert.ToHexString(RestoreCodec.Encode(read)));
        Assert.False(RestoreCodec.TryRead(RestoreCodec.Encode(read with { Keys = [Tags with { Values = [] }] }), out _));
    }

    [Fact]
    public void A_batch_has_these_bytes_and_is_read_from_them()
    {
        Assert.True(RestoreCodec.TryRead(Bytes, out var read));
        Assert.Equal("5201020163000201FF05000001640700", Convert.ToHexString(RestoreCodec.Encode(read)));
    }

    [Fact]
    public void A_batch_without_keys_with_one_twice_or_beyond_a_limit_is_refused() => Assert.All<RestoredKey[]>(
        [
            [], [Cart, Cart], [Origin with { Version = long.MaxValue }],
            [Cart, Origin with { Values = [.. new RestoredValue[RestoreBatch.MaxValues - 1]] }],
        ],
        keys => Assert.False(RestoreCodec.TryRead(RestoreCodec.Encode(new RestoreBatch([.. keys], false)), out _)));

    [Fact]
    public void A_change_of_the_policy_has_its_own_kind()
    {
        var change = new BucketChange.Empty(BucketName.Default) { Placement = KeyPlacement.Tag, Policy = BucketPolicy.Strong };
        var bytes = RestoreCodec.Encode(change);

        Assert.Equal(9, bytes[0]);
        Assert.True(RestoreCodec.TryReadChange(bytes, out var read));
        Assert.Equal(change, read);
    }

    [Fact]
    public void Any_bytes_are_read_or_refused() =>
        ParserFuzzer.Run([Bytes, WithObject], bytes => RestoreCodec.TryRead(bytes, out _), bytesPerByte: 100);
}

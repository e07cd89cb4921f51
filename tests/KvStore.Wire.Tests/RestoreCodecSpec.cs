using KvStore.Core.Identity;
using KvStore.Core.Restoring;
using KvStore.Parsers;

namespace KvStore.Wire.Tests;

public sealed class RestoreCodecSpec
{
    private static readonly RestoredKey Cart = new(Key.Of("c"), [new(new byte[] { 0xFF }, 5), new(default)]), Door = new(Key.Of("d"), [], Version: 7);
    private static readonly byte[] Bytes = RestoreCodec.Encode(new RestoreBatch([Cart, Door], Replaces: true));

    [Fact]
    public void A_batch_has_these_bytes_and_is_read_from_them()
    {
        Assert.True(RestoreCodec.TryRead(Bytes, out var read));
        Assert.Equal("5201020163000201FF05000001640700", Convert.ToHexString(RestoreCodec.Encode(read)));
    }

    [Fact]
    public void A_batch_without_keys_with_one_twice_or_beyond_a_limit_is_refused() => Assert.All<RestoredKey[]>(
        [[], [Cart, Cart], [Door with { Version = long.MaxValue }], [Cart, Door with { Values = [.. new RestoredValue[RestoreBatch.MostValues - 1]] }]],
        keys => Assert.False(RestoreCodec.TryRead(RestoreCodec.Encode(new RestoreBatch([.. keys], false)), out _)));

    [Fact]
    public void Any_bytes_are_read_or_refused() => ParserTrial.Run([Bytes], bytes => RestoreCodec.TryRead(bytes, out _), bytesPerByte: 100);
}

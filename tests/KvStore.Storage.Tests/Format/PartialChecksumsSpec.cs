using KvStore.Storage.Format;

namespace KvStore.Storage.Tests.Format;

public sealed class PartialChecksumsSpec
{
    [Fact]
    public void A_partial_checksum_equals_the_checksum_of_that_part_alone()
    {
        var random = new Random(1);
        byte[] bytes = new byte[5_000];
        random.NextBytes(bytes);
        var checksums = new PartialChecksums(bytes);
        for (int round = 0; round < 5_000; round++)
        {
            int from = random.Next(bytes.Length + 1), length = random.Next(bytes.Length + 1 - from);
            uint seed = (uint)random.Next();
            Assert.Equal(Crc32C.Append(seed, bytes.AsSpan(from, length)), checksums.Append(seed, from, length));
        }
    }
}

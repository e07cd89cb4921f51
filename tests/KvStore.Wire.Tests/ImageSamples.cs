using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Core.Placement;

namespace KvStore.Wire.Tests;

/// <summary>The <see cref="WireSamples"/> of image transfers.</summary>
internal static class ImageSamples
{
    public static IEnumerable<(string Name, IWireMessage Message)> All =>
    [
        Sample("image-open", new ImageMessage.Open(300, new PartitionId(5), ImageKind.Rows, new RingEpoch(1, 9))),
        Sample("image-waiting", new ImageMessage.Waiting(300)),
        Sample("image-offer", new ImageMessage.Offer(300, 400, 5L << 32)),
        Sample("image-read", new ImageMessage.Read(300, 400, 1L << 32, 1000)),
        Sample("image-chunk", new ImageMessage.Chunk(300, 400, 1L << 32, new byte[] { 1, 2, 3 })),
        Sample("image-refused", new ImageMessage.Refused(300, ImageFailure.Damaged)),
        Sample("image-close", new ImageMessage.Close(300, IsDamaged: true)),
    ];

    private static (string, IWireMessage) Sample(string name, ImageMessage message) =>
        (name, new ImageProtocol.ImageEnvelope(message));
}

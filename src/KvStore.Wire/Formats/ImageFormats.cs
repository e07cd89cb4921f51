using System.Diagnostics;
using KvStore.Core.Images;
using KvStore.Core.Placement;

namespace KvStore.Wire.Formats;

/// <summary>The transfer of images: number 170.</summary>
internal static class ImageFormats
{
    /// <summary>Far above the size of any image. An offset plus a length cannot overflow.</summary>
    private const ulong MaxLength = 1UL << 60;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ImageProtocol.ImageEnvelope>(
            170,
            static (writer, envelope) => writer.Image(envelope.Message),
            static (ref WireReader reader) => new(reader.Image())),
    ];

    private enum MessageKind : byte
    {
        Open = 1,
        Waiting,
        Offer,
        Read,
        Chunk,
        Refused,
        Close,
    }

    private static void Image(this WireWriter writer, ImageMessage message)
    {
        writer.Number(message.Fetch);
        switch (message)
        {
            case ImageMessage.Open open:
                writer.Byte((byte)MessageKind.Open);
                writer.Partition(open.Partition);
                writer.Byte((byte)open.Kind);
                writer.Epoch(open.Epoch);
                break;
            case ImageMessage.Waiting:
                writer.Byte((byte)MessageKind.Waiting);
                break;
            case ImageMessage.Offer offer:
                writer.Byte((byte)MessageKind.Offer);
                writer.Number(offer.Export);
                writer.Number((ulong)offer.Length);
                break;
            case ImageMessage.Read read:
                writer.Byte((byte)MessageKind.Read);
                writer.Number(read.Export);
                writer.Number((ulong)read.Offset);
                writer.Count(read.Length);
                break;
            case ImageMessage.Chunk chunk:
                writer.Byte((byte)MessageKind.Chunk);
                writer.Number(chunk.Export);
                writer.Number((ulong)chunk.Offset);
                writer.Bytes(chunk.Bytes.Span);
                break;
            case ImageMessage.Refused refused:
                writer.Byte((byte)MessageKind.Refused);
                writer.Byte((byte)refused.Failure);
                break;
            case ImageMessage.Close close:
                writer.Byte((byte)MessageKind.Close);
                writer.Flag(close.IsDamaged);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private static ImageMessage Image(this ref WireReader reader)
    {
        var fetch = reader.Number();
        return reader.Choice<MessageKind>() switch
        {
            MessageKind.Open => new ImageMessage.Open(fetch, reader.Partition(), reader.Choice<ImageKind>(), reader.Epoch()),
            MessageKind.Waiting => new ImageMessage.Waiting(fetch),
            MessageKind.Offer => new ImageMessage.Offer(fetch, reader.Number(), (long)reader.Number(MaxLength)),
            MessageKind.Read => new ImageMessage.Read(
                fetch, reader.Number(), (long)reader.Number(MaxLength), reader.Count(ImageOptions.MaxReadBytes)),
            MessageKind.Chunk => new ImageMessage.Chunk(
                fetch, reader.Number(), (long)reader.Number(MaxLength), reader.Bytes(ImageOptions.MaxReadBytes)),
            MessageKind.Refused => new ImageMessage.Refused(fetch, reader.Choice<ImageFailure>()),
            MessageKind.Close => new ImageMessage.Close(fetch, reader.Flag()),
            _ => throw new UnreachableException(),
        };
    }
}

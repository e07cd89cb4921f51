using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using KvStore.Parsers;
using KvStore.Transport.Members;

namespace KvStore.Transport.Tests;

/// <summary>Any input on a connection is parsed as frames or closes the connection, and uses memory only as it arrives.</summary>
public sealed class GeneratedFramesSpec
{
    private const int Greatest = 26 << 20;

    /// <summary>Fields within fields are copied, once for each level.</summary>
    private const int BytesPerByte = 64;

    private static readonly byte[] Origin =
        Message((1, "kv"u8.ToArray()), (2, "127.0.0.1"u8.ToArray()), (3, 4053UL), (4, "akka.tcp"u8.ToArray()));

    /// <summary>Akka.Remote's frames: an ASSOCIATE, a heartbeat, and a message to an actor, once through a selection.</summary>
    private static readonly byte[][] Spoken =
    [
        Message((2, Message((1, 1UL), (2, Message((1, Origin), (2, 77UL)))))),
        IdentityFrame.Of(new SystemIdentity("0123456789abcdef0123456789abcdef", "fedcba9876543210fedcba9876543210"))
            .ToByteArray(),
        To("akka.tcp://kv@127.0.0.1:4053/user/a#1", Message((1, "hello"u8.ToArray()), (2, 4UL))),
        Selection(names: 3),
    ];

    [Fact]
    public void Any_bytes_are_frames_or_end_the_connection() => ParserFuzzer.Run<InvalidDataException>(
        [Framed([]), Framed([1, 2, 3]), [.. Framed(new byte[300]), .. Framed([4])]], Read, bytesPerByte: 4, atLeast: 700 << 10);

    [Fact]
    public void A_large_frame_that_is_announced_and_never_sent_uses_little_memory()
    {
        byte[] announced = [.. BitConverter.GetBytes(Greatest), .. new byte[1000]];
        var before = GC.GetAllocatedBytesForCurrentThread();
        Read(announced);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
    }

    [Fact]
    public void Any_frame_is_one_of_Akka_Remotes_or_refused() => ParserFuzzer.Run<InvalidProtocolBufferException>(
        Spoken, bytes =>
        {
            var frame = UnsafeByteOperations.UnsafeWrap(bytes);
            HandshakeOrigin.Read(frame);
            HandshakeOrigin.UidOf(frame);
            IdentityFrame.Read(frame);
            new PublicActorPaths(["/user/a"]).LetIn(frame);
            return true;
        },
        BytesPerByte);

    [Fact]
    public void A_selection_of_ten_times_the_names_takes_ten_times_the_memory() => ParserFuzzer.GrowsWithItsInput(
        1_000, Selection, frame => new PublicActorPaths(["/user/a"]).LetIn(UnsafeByteOperations.UnsafeWrap(frame)));

    private static bool Read(byte[] bytes)
    {
        var frames = new FrameReader(new MemoryStream(bytes), Greatest, length => new byte[length]);
        var taken = 0;
        while (frames.Fill().AsTask().GetAwaiter().GetResult())
            while (frames.TryNext(out _)) taken++;
        return taken > 0;
    }

    private static byte[] Framed(byte[] content)
    {
        var frame = new byte[4 + content.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, content.Length);
        content.CopyTo(frame, 4);
        return frame;
    }

    private static byte[] Selection(int names)
    {
        (int, object)[] path = [.. Enumerable.Range(0, names).Select(_ => (2, (object)Message((1, 2UL), (2, "a"u8.ToArray()))))];
        return To("akka.tcp://kv@127.0.0.1:4053/user", Message((1, Message(path)), (2, 6UL)));
    }

    private static byte[] To(string path, byte[] message) =>
        Message((1, Message((2, Message((1, Message((1, Encoding.UTF8.GetBytes(path)))), (2, message))))));

    private static byte[] Message(params (int Number, object Value)[] fields)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true))
        {
            foreach (var (number, value) in fields)
            {
                output.WriteTag(number, value is ulong ? WireFormat.WireType.Varint : WireFormat.WireType.LengthDelimited);
                if (value is ulong count) output.WriteUInt64(count);
                else output.WriteBytes(UnsafeByteOperations.UnsafeWrap((byte[])value));
            }
        }
        return bytes.ToArray();
    }
}

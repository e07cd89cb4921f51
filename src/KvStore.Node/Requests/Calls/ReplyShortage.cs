using System.Buffers.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Core.Transactions;
using KvStore.Node.Memory;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>
/// The answer to a request that has changed nothing for lack of memory: <c>format | bytes (4, little-endian) | key</c>. Its port
/// reserves the memory, and sends a new request. It is not an error reply, which a script could imitate after a write.
/// </summary>
/// <param name="Bytes">The <see cref="ClientProtocol.ILimitedRequest.ReplyLimit"/> that the request needs.</param>
/// <param name="Part">The key of a transaction's part; otherwise empty.</param>
internal readonly record struct ReplyShortage(int Bytes, ReadOnlyMemory<byte> Part = default)
{
    /// <summary>No reply begins with this byte.</summary>
    private const byte Format = 0x7e;

    private const int HeaderBytes = 5;

    /// <summary>The limit for the next request. It leaves room for a value that is growing.</summary>
    public int NextLimit => Math.Max(Bytes + (Bytes / 16), RequestMemory.SmallBytes);

    public static ReplyShortage? In(ReadOnlyMemory<byte> answer) => answer.Length >= HeaderBytes && answer.Span[0] == Format
        ? new ReplyShortage(BinaryPrimitives.ReadInt32LittleEndian(answer.Span[1..]), answer[HeaderBytes..])
        : null;

    /// <summary>Returns the reply to a command, or to a part of a transaction, that is refused before it runs.</summary>
    public static IWireMessage RefusalOf(ClientProtocol.RunCommand command, int needs)
    {
        // Its sender has no port at which it could wait.
        if (command.ReplyLimit == 0) return new ClientProtocol.Busy(command.Request);
        if (command.Kind != InvocationKind.TransactionStep) return new ReplyShortage(needs).ReplyTo(command.Request);
        var refusal = new ReplyShortage(needs, command.Key.Key.Memory).ReplyTo(command.Request);
        return refusal with { Answer = StepResult.Encode(StepOutcome.Rejected, refusal.Answer) };
    }

    /// <summary>Returns the reply to a read of a partition's log, or its refusal if its sender has no memory for it.</summary>
    public static IWireMessage Limit(ClientProtocol.IClientRequest read, IWireMessage reply, RequestMemory memory)
    {
        if (reply is not ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Done { Value.Data.Length: var bytes } })
        {
            return read is ClientProtocol.RunCommand { ReplyLimit: 0 } && reply is ClientProtocol.CommandDone done
                && !memory.AllowsUnreserved(done.Answer.Length) ? new ClientProtocol.Busy(read.Request) : reply;
        }
        if (read is ClientProtocol.ILimitedRequest { ReplyLimit: > 0 } limited)
            return bytes <= limited.ReplyLimit ? reply : new ReplyShortage(bytes).ReplyTo(read.Request);
        return memory.AllowsUnreserved(bytes) ? reply : new ClientProtocol.Busy(read.Request);
    }

    public byte[] Encode()
    {
        byte[] answer = [Format, 0, 0, 0, 0, .. Part.Span];
        BinaryPrimitives.WriteInt32LittleEndian(answer.AsSpan(1), Bytes);
        return answer;
    }

    public ClientProtocol.CommandDone ReplyTo(RequestId request) =>
        new(request, RequestResult.Done, CommandFailure.None, Encode());
}

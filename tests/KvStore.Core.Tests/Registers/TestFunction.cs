using System.Buffers.Binary;
using KvStore.Core.Registers;

namespace KvStore.Core.Tests.Registers;

/// <summary>
/// An operation on a register that holds a number, with 0 for none. It returns the new number; a failed swap returns the existing
/// one.
/// </summary>
internal sealed record TestFunction(CallKindOf Kind, long Argument = 0, long Expected = 0, long Lives = 0) : IRegisterFunction
{
    public bool IsRead => Kind == CallKindOf.Get;

    public ulong EarliestVersion => 1;

    public RegisterDecision Decide(in RegisterContent content, RegisterContext at)
    {
        var found = NumberOf(content.Data);
        return Kind switch
        {
            CallKindOf.Set => Changed(Argument, Lives == 0 ? 0 : at.Wall + Lives),
            CallKindOf.Add => Changed(found + Argument),
            CallKindOf.Swap when found == Expected => Changed(Argument),
            CallKindOf.SetIfAbsent when found == 0 => Changed(Argument, Lives == 0 ? 0 : at.Wall + Lives),
            _ => RegisterDecision.NoChange((found, false), Kept(found, isChange: false)),
        };
    }

    public object ReplyToRetry(RecentRequest made) => (NumberOf(made.Answer), made.Answer.Span[^1] != 0);

    private static RegisterDecision Changed(long value, long expiresAt = 0) =>
        new(
            true, value == 0 ? default(ReadOnlyMemory<byte>?) : BytesOf(value), expiresAt, (value, true),
            Kept(value, isChange: true));

    private static byte[] Kept(long value, bool isChange) => [.. BytesOf(value), isChange ? (byte)1 : (byte)0];

    private static long NumberOf(ReadOnlyMemory<byte>? data) =>
        data is { } bytes ? BinaryPrimitives.ReadInt64BigEndian(bytes.Span) : 0;

    private static byte[] BytesOf(long value)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }
}

/// <summary>The operation of a <see cref="TestFunction"/>.</summary>
internal enum CallKindOf
{
    Get,
    Set,
    Add,
    Swap,
    SetIfAbsent,
}

using System.Buffers.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Strong;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>
/// A transaction on three strong keys. Each key holds 20 bits of one number, so a torn transaction shows as a number that no
/// linearization explains. The reply is long enough for a row of its own.
/// </summary>
/// <param name="added">The number to add; 0 only reads.</param>
/// <param name="expected">If set, it adds only to this number.</param>
internal sealed class Transfer(long added, long? expected = null)
    : StrongFunction(LogWorld.Bucket.Name, [LogWorld.KeyOf("a").Key, LogWorld.KeyOf("b").Key, LogWorld.KeyOf("c").Key])
{
    private const int Bits = 20;

    public override bool IsRead => added == 0;

    /// <summary>Returns the number after the transaction, and whether it has changed it.</summary>
    public static (long Number, bool IsChanged) ReadReply(LogResult? result) =>
        result!.Value.EncodedReply() is var reply && reply.Length > 0
            ? (BinaryPrimitives.ReadInt64BigEndian(reply.Span), reply.Span[8] == 1)
            : throw new InvalidOperationException("The reply of a repeated request was not kept.");

    protected override StrongDecision Decide(
        BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation)
    {
        var before = keys.Select((key, i) => PartOf(key.Value) << (i * Bits)).Sum();
        var after = before + ((expected ?? before) == before ? added : 0);
        for (var i = 0; i < keys.Count; i++)
        {
            var found = keys[i].Value;
            var part = (after >> (i * Bits)) & ((1 << Bits) - 1);
            if (part != PartOf(found))
                changes[i] = new StrongValue(
                    Math.Max(found.Version, FloorOf(batch, found)) + 1, true, BitConverter.GetBytes(part));
        }
        var reply = new byte[added % 2 == 0 ? 9 : 150];
        BinaryPrimitives.WriteInt64BigEndian(reply, after);
        reply[8] = after == before ? (byte)0 : (byte)1;
        return StrongDecision.Of(reply);
    }

    private static long PartOf(StrongValue value) => value.Exists ? BitConverter.ToInt64(value.Bytes.Span) : 0;
}

using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Wire.Formats;

namespace KvStore.Wire;

/// <summary>
/// Encodes a <see cref="RestoreBatch"/>; docs/internals/restore.md has the grammar. The bytes are the body of an HTTP request,
/// and are forwarded to the keys' leader in place of a command.
/// </summary>
internal static class RestoreCodec
{
    /// <summary>
    /// The highest restorable version. Clients see versions as signed numbers, and a restored key needs room to grow.
    /// </summary>
    private const ulong MaxVersion = long.MaxValue / 2;

    private const ulong Keep = 0, Replace = 1, RaiseFloor = 2;

    public static byte[] Encode(RestoreBatch batch)
    {
        var writer = new WireWriter();
        writer.Byte(batch.HasObjects ? InvocationFormat.RestoreWithObjects : InvocationFormat.Restore);
        writer.Number(batch.RaisesFloor ? RaiseFloor : batch.Replaces ? Replace : Keep);
        writer.List(batch.Keys, Write);
        if (batch.HasObjects)
        {
            writer.Number(batch.RunId);
            foreach (var key in batch.Keys) WritePart(writer, key.Part);
        }
        return writer.Written.ToArray();
    }

    /// <summary>Returns false if the bytes are not a batch or exceed its limits. The values share the input's memory.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out RestoreBatch? batch)
    {
        batch = null;
        if (InvocationFormat.KindOf(bytes) != InvocationKind.Restore || bytes.Length > RestoreBatch.MaxBytes) return false;
        try
        {
            var reader = new WireReader(bytes[1..]);
            var mode = reader.Number(RaiseFloor);
            var room = RestoreBatch.MaxValues;
            var keys = reader.List(RestoreBatch.MaxValues, itemSize: 4, (ref WireReader source) => Read(ref source, ref room));
            var run = 0u;
            if (bytes.Span[0] == InvocationFormat.RestoreWithObjects)
            {
                run = (uint)reader.Number(uint.MaxValue);
                var all = keys.ToArray();
                for (var i = 0; i < all.Length; i++)
                {
                    if (!TryReadPart(ref reader, ref all[i])) return false;
                }
                keys = [.. all];
            }
            reader.End();
            if (!keys.IsEmpty && keys.DistinctBy(key => key.Key).Count() == keys.Length)
                batch = new RestoreBatch(keys, mode == Replace) { RunId = run, RaisesFloor = mode == RaiseFloor };
            return batch is not null;
        }
        catch (WireFormatException)
        {
            return false;
        }
    }

    /// <summary>Encodes the change that is applied to a bucket before its keys are restored.</summary>
    public static byte[] Encode(BucketChange change)
    {
        var writer = new WireWriter();
        writer.BucketChange(change);
        return writer.Written.ToArray();
    }

    public static bool TryReadChange(ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out BucketChange? change)
    {
        try
        {
            var reader = new WireReader(bytes);
            change = reader.BucketChange();
            reader.End();
            return true;
        }
        catch (WireFormatException)
        {
            change = null;
            return false;
        }
    }

    private static void Write(WireWriter writer, RestoredKey key)
    {
        writer.Bytes(key.Key.Span);
        writer.Number(key.Version);
        writer.List(key.Values, static (target, value) =>
        {
            target.Bytes(value.Bytes.Span);
            target.Number((ulong)value.ExpiresAt);
        });
    }

    private static void WritePart(WireWriter writer, RestoredPart? part)
    {
        writer.Number((ulong)(part?.Members.Type ?? ObjectType.Bytes));
        if (part is null) return;
        writer.Number(part.Source);
        writer.Flag(part.IsFirst);
        writer.Flag(part.IsLast);
        writer.Bytes(MembersCodec.Encode(part.Members));
    }

    private static bool TryReadPart(ref WireReader reader, ref RestoredKey key)
    {
        var type = (ObjectType)reader.Number((ulong)ObjectTypes.Last);
        if (type == ObjectType.Bytes) return true;
        var source = reader.Number(ulong.MaxValue);
        var isFirst = reader.Flag();
        var isLast = reader.Flag();
        if (key.Values is not [{ Bytes.IsEmpty: true }]
            || !MembersCodec.TryDecode(type, reader.Bytes(BatchLimits.MaxWrittenBytes), out var members))
            return false;
        key = key with { Part = new RestoredPart(members, source, isFirst, isLast) };
        return true;
    }

    private static RestoredKey Read(ref WireReader reader, ref int room)
    {
        var key = reader.BareKey();
        var version = reader.Number(MaxVersion);
        var values = reader.List(
            room, itemSize: 2,
            static (ref WireReader source) =>
                new RestoredValue(source.Bytes(WireLimits.MaxValue), (long)source.Number(long.MaxValue)));
        room -= values.Length;
        return new RestoredKey(key, values, version);
    }
}

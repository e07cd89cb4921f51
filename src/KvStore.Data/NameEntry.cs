using KvStore.Core.Causality;
using KvStore.Core.Objects;

namespace KvStore.Data;

/// <summary>
/// The value of an entry in the name index: what a listing needs to know of the key's state, so that it need not read it. It
/// depends only on the state, so each write can tell whether the entry changes.
/// </summary>
/// <param name="Kind">Whether the entry decides if the key is listed.</param>
/// <param name="Type">The type of a live key.</param>
/// <param name="ExpiryHour">The hour since 1970 in which a live key expires; 0 for never. With a finer time, every write that
/// extends an expiry would change the entry.</param>
internal readonly record struct NameEntry(NameEntry.Liveness Kind, ObjectType Type = default, ulong ExpiryHour = 0)
{
    private const long HourMilliseconds = 3_600_000;

    public enum Liveness : byte
    {
        /// <summary>Only the state tells: it has several versions, or an earlier release has written the entry.</summary>
        Unknown = 0,

        Deleted = 1,

        Live = 2,
    }

    /// <summary>
    /// The value of <see cref="DataKeys.NameIndexMark"/> if the entries have values and the <see cref="LeafIndex"/> is complete
    /// too. Old data has an empty mark.
    /// </summary>
    public static ReadOnlyMemory<byte> IndexMark { get; } = new byte[] { 2 };

    public static NameEntry Of(SiblingSet state)
    {
        if (ObjectView.Flatten(state).Siblings is not [var only]) return default;
        if (only.IsTombstone) return new NameEntry(Liveness.Deleted);

        // Hour 0 stands for no expiry.
        if (only.EndsAt is not 0 and < HourMilliseconds) return default;
        return new NameEntry(Liveness.Live, only.Type, (ulong)(only.EndsAt / HourMilliseconds));
    }

    /// <summary>Reads a value. One that is empty or invalid is <see cref="Liveness.Unknown"/>.</summary>
    public static NameEntry Read(ReadOnlySpan<byte> value)
    {
        if (value is [(byte)Liveness.Deleted]) return new NameEntry(Liveness.Deleted);
        if (value is not [(byte)Liveness.Live, var type, .. var rest]) return default;
        return ClockCodec.TryReadVarint(ref rest, out var hour) ? new NameEntry(Liveness.Live, (ObjectType)type, hour) : default;
    }

    /// <summary>Whether the key certainly has a value at a time, in milliseconds since 1970.</summary>
    public bool IsLiveAt(long wallMilliseconds) =>
        Kind == Liveness.Live && (ExpiryHour == 0 || wallMilliseconds / HourMilliseconds < (long)ExpiryHour);

    public byte[] ToBytes()
    {
        if (Kind == Liveness.Unknown) return [];
        if (Kind == Liveness.Deleted) return [(byte)Kind];
        Span<byte> hour = stackalloc byte[ClockCodec.MaxVarint];
        return [(byte)Kind, (byte)Type, .. hour[..ClockCodec.WriteVarint(hour, ExpiryHour)]];
    }
}

using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// What every member must know about a partition without reading its rows. Each batch carries the agenda that follows it, so any
/// member can take over the work of a failed leader. Times are in milliseconds since 1970 (UTC), and 0 means never.
/// </summary>
/// <param name="Epoch">The ring epoch under which the batch was made.</param>
/// <param name="Seal">Identifies the new primaries whose majority this and later batches need as well, or 0. See
/// <see cref="LogQuorums"/>.</param>
/// <param name="SweptAt">The rows of buckets that were dropped or emptied up to this epoch have been deleted.</param>
/// <param name="DueAt">The time of the next sweep.</param>
/// <param name="VerifyAt">The time at which the members next compare their rows.</param>
/// <param name="HasOutbox">Whether the outbox has entries.</param>
internal readonly record struct LogAgenda(
    RingEpoch Epoch, ulong Seal, RingEpoch SweptAt, long DueAt, long VerifyAt, bool HasOutbox)
{
    /// <summary>A time that has passed on every clock.</summary>
    public const long AtOnce = 1;

    private const int OutboxBit = 1, ReservationsBit = 2, FloorsBit = 4;

    /// <summary>Whether transactions may have reserved strong keys. If not, no call looks.</summary>
    public bool HasReservations { get; init; }

    /// <summary>Whether a restore may have given a bucket a version floor. If not, no call looks.</summary>
    public bool HasRestoreFloors { get; init; }

    public static LogAgenda Read(ref FieldReader reader)
    {
        var epoch = reader.Epoch();
        var seal = reader.Number();
        var sweptAt = reader.Epoch();
        var dueAt = reader.Time();
        var verifyAt = reader.Time();
        var bits = reader.Count(OutboxBit | ReservationsBit | FloorsBit);
        return new LogAgenda(epoch, seal, sweptAt, dueAt, verifyAt, (bits & OutboxBit) != 0)
        {
            HasReservations = (bits & ReservationsBit) != 0,
            HasRestoreFloors = (bits & FloorsBit) != 0,
        };
    }

    public void Write(FieldBuffer fields)
    {
        fields.Epoch(Epoch);
        fields.Number(Seal);
        fields.Epoch(SweptAt);
        fields.Count(DueAt);
        fields.Count(VerifyAt);
        fields.Count((HasOutbox ? OutboxBit : 0) | (HasReservations ? ReservationsBit : 0) | (HasRestoreFloors ? FloorsBit : 0));
    }
}

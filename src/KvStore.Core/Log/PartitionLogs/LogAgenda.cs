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

    public static LogAgenda Read(ref FieldReader reader) =>
        new(reader.Epoch(), reader.Number(), reader.Epoch(), reader.Time(), reader.Time(), reader.Flag());

    public void Write(FieldBuffer fields)
    {
        fields.Epoch(Epoch);
        fields.Number(Seal);
        fields.Epoch(SweptAt);
        fields.Count(DueAt);
        fields.Count(VerifyAt);
        fields.Flag(HasOutbox);
    }
}

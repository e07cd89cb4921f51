using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Journals;

/// <summary>An atomic append to one persistence id, or a claim of the right to append to it.</summary>
/// <param name="Id">The persistence id.</param>
/// <param name="WriteId">The same for every attempt.</param>
/// <param name="First">The first sequence number that it uses; 0 for a claim.</param>
/// <param name="Last">The last one. Numbers without an event belong to rejected events, and are recorded so that a stale writer
/// cannot get ahead of its successor by skipping them. In a claim, the <see cref="JournalHead.Generation"/> that it
/// begins, or 0 for any.</param>
/// <param name="Events">The events, in order.</param>
internal sealed record JournalWrite(Key Id, UniqueId WriteId, long First, long Last, IReadOnlyList<JournalEvent> Events)
{
    public bool IsClaim => First == 0;

    /// <summary>An upper bound of what it adds to a batch.</summary>
    public long Cost { get; } = 2 * Id.Length + 256 + Events.Sum(appended => appended.CostFor(Id));

    public static JournalWrite Claim(Key id, UniqueId writeId, long generation = 0) => new(id, writeId, First: 0, generation, []);

    /// <summary>Whether another source has taken the id since the sender of this claim read its head.</summary>
    public bool IsSupersededBy(JournalHead head) =>
        Last > 0 && Last <= head.Generation && head.LastWrite.Source != WriteId.Source;

    /// <summary>Merges consecutive appends to one id up to a cost, so that they need one request.</summary>
    public static List<JournalWrite> Combine(List<JournalWrite> writes, long maxCost)
    {
        var combined = new List<JournalWrite>();
        for (int start = 0, end; start < writes.Count; start = end)
        {
            var first = writes[start];
            var cost = writes[start].Cost;
            end = start + 1;
            while (end < writes.Count && writes[end].Id == first.Id && writes[end].First > writes[end - 1].Last
                && (cost += writes[end].Cost) <= maxCost)
                end++;
            combined.Add(end == start + 1 ? first : new JournalWrite(
                first.Id, first.WriteId, first.First, writes[end - 1].Last,
                [.. writes[start..end].SelectMany(write => write.Events)]));
        }
        return combined;
    }

    public static JournalWrite Read(ref FieldReader reader)
    {
        var id = JournalKeys.ReadName(ref reader);
        var writeId = UniqueId.Read(ref reader);
        var first = reader.Count(long.MaxValue);
        var last = reader.Count(long.MaxValue);
        var events = new List<JournalEvent>();
        var previous = first - 1;
        for (var count = reader.Items(); count > 0 && reader.IsValid; count--)
        {
            var sequenceNr = reader.Count(last);
            reader.Require(first > 0 && sequenceNr > previous);
            events.Add(JournalEvent.Read(ref reader, previous = sequenceNr));
        }
        reader.Require(first <= last);
        return new JournalWrite(id, writeId, first, last, events);
    }

    public void Write(FieldBuffer fields)
    {
        fields.Bytes(Id.Span);
        WriteId.Write(fields);
        fields.Count(First);
        fields.Count(Last);
        fields.Count(Events.Count);
        foreach (var appended in Events)
        {
            fields.Count(appended.SequenceNr);
            appended.Write(fields);
        }
    }
}

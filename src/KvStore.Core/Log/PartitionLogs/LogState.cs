using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;

namespace KvStore.Core.PartitionLogs;

/// <summary>A member's vote and progress. It is stored atomically with the rows and batches that it describes.</summary>
/// <param name="Since">The <see cref="Placement.Ring.LogsSince"/> of the log that it belongs to.</param>
internal sealed record LogState(RingEpoch Since)
{
    private const int Format = 1, FormatWithHistory = 2;

    /// <summary>Lower ballots are rejected, in every slot.</summary>
    public Ballot Promised { get; init; }

    /// <summary>The ballot of the batch in the open slot, which follows <see cref="Applied"/>; none without a batch.</summary>
    public Ballot Accepted { get; init; }

    /// <summary>The last slot that is known to be chosen, and whose changes are in the rows.</summary>
    public LogPosition Applied { get; init; }

    /// <summary>The slot before <see cref="Applied"/>.</summary>
    public LogPosition Previous { get; init; }

    /// <summary>The batches up to this position have been deleted. The last applied one is always kept.</summary>
    public LogPosition Trimmed { get; init; }

    /// <summary>During a copy, the key from which the rows are missing or stale; otherwise null.</summary>
    public byte[]? CopyFrom { get; init; }

    public LogAgenda Agenda { get; init; }

    public LogHistory History { get; init; }

    /// <summary>The epoch in which the member lost its vote; none if it has one. See <see cref="VoteRecovery"/>.</summary>
    public RingEpoch AbstainsSince { get; init; }

    public bool Abstains => !AbstainsSince.IsNone;

    public bool IsComplete => CopyFrom is null;

    /// <summary>Whether the member has neither applied nor accepted a batch.</summary>
    public bool IsEmpty => Applied.Slot == 0 && Accepted.IsNone && !Abstains;

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static LogState? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var format = reader.Count();
        reader.Require(format is Format or FormatWithHistory);
        var state = new LogState(reader.Epoch())
        {
            Promised = ReadBallot(ref reader),
            Accepted = ReadBallot(ref reader),
            Applied = new LogPosition(reader.Number(), reader.Number()),
            Previous = new LogPosition(reader.Number(), reader.Number()),
            Trimmed = new LogPosition(reader.Number(), reader.Number()),
            CopyFrom = reader.Flag() ? reader.Bytes().ToArray() : null,
            Agenda = LogAgenda.Read(ref reader),
            History = format == FormatWithHistory ? LogHistory.Read(ref reader) : default,
            AbstainsSince = format == FormatWithHistory ? reader.Epoch() : RingEpoch.None,
        };
        return reader.IsDone ? state : null;
    }

    /// <summary>Whether the states show that their members have applied different batches in some slot.</summary>
    public bool Contradicts(LogState other) => Applied.Slot == other.Applied.Slot
        ? History.Hash != other.History.Hash
        : History.DiffersAt(Math.Min(Applied.Slot, other.Applied.Slot), other.History);

    /// <summary>Whether fetched batches belong to another history.</summary>
    public bool Contradicts(LogMessage.Fetched fetched)
    {
        var batches = fetched.Batches;
        var known = (long)Applied.Slot - (long)fetched.Start.Slot;
        if (batches.Count == 0 || known > batches.Count) return false;
        return known < 0 ? History.DiffersAt(Applied.Slot, batches[0].Origin)
            : known < batches.Count ? !batches[(int)known].Follows(this)
            : batches[^1].Hash() != History.Hash;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer(112 + History.MaxBytes);
        var format = History.IsNone && !Abstains ? Format : FormatWithHistory;
        fields.Count(format);
        fields.Epoch(Since);
        WriteBallot(fields, Promised);
        WriteBallot(fields, Accepted);
        foreach (var position in (ReadOnlySpan<LogPosition>)[Applied, Previous, Trimmed])
        {
            fields.Number(position.Slot);
            fields.Number(position.Offset);
        }
        fields.Flag(CopyFrom is not null);
        if (CopyFrom is not null) fields.Bytes(CopyFrom);
        Agenda.Write(fields);
        if (format == Format) return fields.Written;
        History.Write(fields);
        fields.Epoch(AbstainsSince);
        return fields.Written;
    }

    private static void WriteBallot(FieldBuffer fields, Ballot ballot)
    {
        fields.Number(ballot.Round);
        if (ballot.IsNone) return;
        fields.Epoch(ballot.Epoch);
        fields.Node(ballot.Node);
        fields.Number(ballot.Start);
    }

    private static Ballot ReadBallot(ref FieldReader reader)
    {
        var round = reader.Number();
        return round > 0
            ? new Ballot(reader.Epoch(), round, reader.Node(), (uint)reader.Count(uint.MaxValue))
            : Ballot.None;
    }
}

namespace KvStore.Core.Gossip;

/// <summary>
/// How far a node's data directory has durably advanced. Heartbeats carry it, and peers show it to the node at each handshake. A
/// directory that lacks a position of its own has gone back in time.
/// </summary>
/// <param name="DataSet">The id of the data set.</param>
/// <param name="Start">The start number.</param>
/// <param name="Process">Tells that start from those of copies, which can have the same number.</param>
/// <param name="Synced">The engine's last synced sequence number. A power failure may lose later ones, even if visible.</param>
internal sealed record DataPosition(ulong DataSet, uint Start, ulong Process, ulong Synced)
{
    /// <summary>Whether a peer must remember this position instead of the one that it knows.</summary>
    /// <param name="known">The position that the peer knows, if any.</param>
    /// <param name="linkedProcess">The node's process in the last handshake that the peer has completed.</param>
    public bool Supersedes(DataPosition? known, ulong linkedProcess)
    {
        if (known is null) return true;
        if (Process == known.Process) return Synced > known.Synced;

        // A restored node can gossip through peers that do not know better. Its heartbeats must not erase the evidence.
        return Process == linkedProcess && Start > known.Start;
    }

    /// <summary>Whether a directory of the same data set lacks this position.</summary>
    /// <param name="start">The directory's record of the start with this number, or null if it has none.</param>
    public bool IsAheadOf(RecordedStart? start)
    {
        // The copy is from before that start, and may have used its number since.
        if (start is null || start.Process != Process) return true;

        // The current sequence number would not do: a restored node can run on past its old one.
        return start.Recovered is { } recovered && recovered < Synced;
    }
}

/// <summary>What a data directory records of one of its starts.</summary>
/// <param name="Process">The process of that start.</param>
/// <param name="Recovered">The last sequence number that the next start has found; null if that is unknown.</param>
internal sealed record RecordedStart(ulong Process, ulong? Recovered);

/// <summary>What one side of a handshake knows of the other.</summary>
/// <param name="Position">The other's last known position.</param>
/// <param name="CanBeSpared">Whether membership is automatic, and all partitions have intact majorities without it.</param>
internal sealed record LastSeen(DataPosition Position, bool CanBeSpared);

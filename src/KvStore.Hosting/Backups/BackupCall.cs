using KvStore.Backups.Continuous;
using KvStore.Core.Identity;

namespace KvStore.Hosting.Backups;

/// <summary>A request to a node's <see cref="BackupSourceActor"/>. It travels as JSON, so it needs no serializer.</summary>
internal sealed record BackupCall(NodeId Node, BackupCall.Kind What)
{
    /// <summary>Leaves room for the envelope in Akka.Remote's default frame of 128,000 bytes.</summary>
    public const int FrameBytes = 112 << 10;

    internal enum Kind
    {
        TakeBase,
        Checksum,
        ReadFile,

        /// <summary>Has no reply, so that a stopping follower need not wait.</summary>
        DropCheckpoint,
        Position,
        Seal,
        ReadLog,
        Release,

        /// <summary>Requests the frame at <see cref="Offset"/> of the reply to an earlier call with the same id.</summary>
        NextFrame,
    }

    public Guid Id { get; init; } = Guid.NewGuid();

    /// <summary>The reader or the file.</summary>
    public string Name { get; init; } = "";

    public string Checkpoint { get; init; } = "";

    public long Offset { get; init; }

    public int Length { get; init; }

    public long Stamp { get; init; }

    public ulong After { get; init; }

    public long ImageOffset { get; init; }

    public ulong Through { get; init; }

    public RestorableInterval? Restorable { get; init; }
}

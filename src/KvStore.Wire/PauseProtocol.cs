using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>The messages with which a script that lists keys pauses the writes of each node's clients.</summary>
internal static class PauseProtocol
{
    /// <summary>The numbers are sent between nodes.</summary>
    public enum Step : byte
    {
        /// <summary>Begins a pause with its first pattern. The reply follows the writes that are in flight.</summary>
        Begin = 0,

        /// <summary>Adds a pattern. The reply follows the writes that are in flight.</summary>
        Extend = 1,

        /// <summary>Keeps the pause from expiring.</summary>
        Renew = 2,

        End = 3,
    }

    /// <summary>One step of a pause. The reply is <see cref="PauseChecked"/>.</summary>
    /// <param name="Id">The pause.</param>
    /// <param name="Step">What to do.</param>
    /// <param name="Bucket">The script's bucket.</param>
    /// <param name="Nodes">All nodes that are asked. The pause is broken if the receiver can reach another member.</param>
    /// <param name="Pattern">The pattern to add; empty for a step that adds none.</param>
    public sealed record PauseWrites(
        RequestId Id, Step Step, BucketName Bucket, ImmutableArray<NodeId> Nodes, ReadOnlyMemory<byte> Pattern) : IWireMessage;

    /// <param name="IsIntact">Whether the pause has been in force without a break since it began.</param>
    public sealed record PauseChecked(bool IsIntact) : IWireMessage;
}

using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Routing;

namespace KvStore.Wire.Formats;

/// <summary>Elections, and requests that are bound to a term: numbers 112 to 119.</summary>
internal static class LeaderFormats
{
    public static readonly MessageFormat[] All = [.. Routing(), .. Voting()];

    public static void Term(this WireWriter writer, Term term)
    {
        writer.Number(term.Number);
        writer.Node(term.Leader);
    }

    public static Term Term(this ref WireReader reader) => new(reader.Number(long.MaxValue), reader.Node());

    /// <summary>Reads a trailing field.</summary>
    public static Term LaterTerm(this ref WireReader reader) => reader.HasMore ? reader.Term() : default;

    private static IEnumerable<MessageFormat> Routing() =>
    [
        new MessageFormat<LeaderProtocol.RoutedRequest>(
            112,
            static (writer, message) =>
            {
                writer.Term(message.Term);
                writer.Nodes(message.EarlierLeaders);
                writer.Budget(message.StartTimeout);
                writer.Budget(message.StartTimeLeft);
                writer.Enclosed(message.Request, WireCodec.WriteNumbered);
            },
            static (ref WireReader reader) => new(
                reader.Term(), reader.Nodes(), reader.Budget(), reader.Budget(), reader.Enclosed(WireCodec.ReadRoutable))),
        new MessageFormat<LeaderProtocol.NotRouted>(
            113,
            static (writer, message) => writer.Byte((byte)message.Failure),
            static (ref WireReader reader) => new(reader.Choice<AttemptFailure>())),
        new MessageFormat<LeaderProtocol.FindLeader>(
            114,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Node(message.Candidate);
                writer.Node(message.Via);
                writer.Term(message.MinTerm);
            },
            static (ref WireReader reader) =>
                new(reader.Epoch(), reader.Partition(), reader.Node(), reader.Node(), reader.Term())),
        new MessageFormat<LeaderProtocol.LeaderFound>(
            115,
            static (writer, message) =>
            {
                writer.Partition(message.Partition);
                writer.Node(message.Candidate);
                writer.Node(message.Via);
                writer.Byte((byte)message.Result.Status);
                writer.Term(message.Result.Term);
                writer.Node(message.Result.Relay);
            },
            static (ref WireReader reader) => new(
                reader.Partition(), reader.Node(), reader.Node(),
                new ElectionResult(reader.Choice<Candidacy>(), reader.Term(), reader.Node()))),
    ];

    private static IEnumerable<MessageFormat> Voting() =>
    [
        new MessageFormat<LeaderProtocol.RequestPreVote>(
            116,
            static (writer, message) =>
            {
                writer.Partition(message.Partition);
                writer.Number(message.Round);
            },
            static (ref WireReader reader) => new(reader.Partition(), reader.Number())),
        new MessageFormat<LeaderProtocol.PreVoteCast>(
            117,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Partition(message.Partition);
                writer.Number(message.Round);
                writer.Term(message.Vote.Promised);
                writer.Nodes(message.Vote.Unreachable);
                writer.Nodes(message.Vote.Slow);
                writer.Flag(message.Vote.IsDiskStalled);
            },
            static (ref WireReader reader) => new(
                reader.Node(), reader.Partition(), reader.Number(),
                new PreVote(reader.Term(), reader.Nodes(), reader.Nodes()) { IsDiskStalled = reader.Flag() })),
        new MessageFormat<LeaderProtocol.PromiseTerm>(
            118,
            static (writer, message) =>
            {
                writer.Partition(message.Partition);
                writer.Term(message.Term);
            },
            static (ref WireReader reader) => new(reader.Partition(), reader.Term())),
        new MessageFormat<LeaderProtocol.TermPromised>(
            119,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Partition(message.Partition);
                writer.Term(message.Term);
                if (message.Latest != HybridTimestamp.None) writer.Number(message.Latest.Value);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Term())
            {
                Latest = reader.HasMore ? new HybridTimestamp(reader.Number()) : HybridTimestamp.None,
            }),
    ];

    private static void Nodes(this WireWriter writer, ImmutableArray<NodeId> nodes) =>
        writer.List(nodes, static (target, node) => target.Node(node));

    private static ImmutableArray<NodeId> Nodes(this ref WireReader reader) =>
        reader.List(4 * Quorum.MaxN, NodeId.Size, static (ref WireReader source) => source.Node());
}

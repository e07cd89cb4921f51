using System.Collections.Immutable;
using KvStore.Core.Identity;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Http.WebUi.Responses;

/// <summary>The response to <c>GET /page/api/slow-log</c>. Immutable.</summary>
/// <param name="PerNode">The most commands that a member has contributed.</param>
internal sealed record SlowLogResponse(int PerNode, IReadOnlyList<SlowLogResponse.Member> Nodes)
{
    public sealed record Member(NodeId Id, string State, long? SlowerThan, ImmutableArray<SlowCommand> Commands);
}

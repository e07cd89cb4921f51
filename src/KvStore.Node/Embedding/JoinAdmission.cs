using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Embedding;

/// <summary>
/// Plans and commits the joins and replacements that embedded nodes have asked for, as an operator would. The nodes repeat their
/// requests until they are members. Owned by a <see cref="FormationActor"/>.
/// <para>Invariant: it commits nothing that an operator has staged, and accepts no risk of losing writes.</para>
/// </summary>
internal sealed class JoinAdmission(KvNode node, ILoggingAdapter log)
{
    private const int ShortestIdPrefix = 4;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>A node that has stopped asking may be gone, and a ring change that includes it would not complete.</summary>
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<NodeId, (string Replaces, TimeSpan At)> _requests = [];
    private Task _running = Task.CompletedTask;
    private string? _logged;

    public void OnRequest(FormationProtocol.Admit request, TimeSpan now)
    {
        _requests[request.From] = (request.Replaces, now);
        foreach (var (joiner, _) in _requests.Where(known => now - known.Value.At > RequestLifetime).ToList())
            _requests.Remove(joiner);
        if (_running.IsCompleted && !node.Ring.IsChanging && !node.Ring.Contains(request.From))
            _running = Admit(request.From, _requests.ToDictionary(known => known.Key, known => known.Value.Replaces));
    }

    private async Task Admit(NodeId joiner, Dictionary<NodeId, string> requests)
    {
        try
        {
            if (await TryAdmit(requests) is { } problem && problem != _logged)
                log.Warning("Node {Node} is not admitted yet: {Problem}", joiner, _logged = problem);
        }
        catch (AskTimeoutException)
        {
            // The node asks again.
        }
    }

    private async Task<string?> TryAdmit(Dictionary<NodeId, string> requests)
    {
        var staged = (await Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance)).Staged;
        if (staged.IsEmpty) return null;
        foreach (var change in staged)
        {
            var joiner = change switch
            {
                RingChange.Join join => join.Member.Id,
                RingChange.Replace replace => replace.Member.Id,
                _ => NodeId.None,
            };
            if (!requests.TryGetValue(joiner, out var replaces))
                return "another change is staged on this node. Run kv plan and kv commit here, or kv clear.";
            if (change is RingChange.Join && replaces.Length > 0 && await StageReplacement(replaces, joiner) is { } problem)
                return problem;
        }
        if (await Ask<RingCommands.Planned>(RingCommands.Plan.Instance) is { Value: null } refused) return refused.Refusal;
        var committed = await Ask<RingCommands.Answered>(new RingCommands.Commit(AcceptRisk: false));
        return committed.Outcome == RingCommands.Outcome.Done ? null : committed.Message;
    }

    private async Task<string?> StageReplacement(string name, NodeId joiner)
    {
        var named = node.Ring.Members.Where(member => member.Address == name
            || (name.Length >= ShortestIdPrefix && member.Id.ToString().StartsWith(name, StringComparison.OrdinalIgnoreCase)));
        if (named.ToList() is not [var lost])
            return $"it is to replace '{name}', which is not the HOST:PORT or the id of exactly one member. kv ring lists them.";
        if (node.IsReachable(lost.Id)) return $"it is to replace node {lost.Id}, which is running. Stop that node first.";
        var answer = await Ask<RingCommands.Answered>(new RingCommands.StageReplace(lost.Id, joiner));
        return answer.Outcome == RingCommands.Outcome.Done ? null : answer.Message;
    }

    private Task<T> Ask<T>(object command) => node.RingOwner.Ask<T>(command, Timeout);
}

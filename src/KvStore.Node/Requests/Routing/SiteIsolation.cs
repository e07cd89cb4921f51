using KvStore.Core.StrongCalls;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>
/// Tells clients that this node reaches no other site. Heartbeats take seconds to show that, during which each write would wait
/// for its timeout. Safety does not depend on it. Thread-safe.
/// </summary>
internal static class SiteIsolation
{
    /// <summary>Returns a sentence that says that the other sites are silent or unreachable, or null if one is not.</summary>
    public static string? Describe(RequestContext context)
    {
        var ring = context.Ring;
        var silent = context.Peers.Health.Silent;
        if (ring.SiteOf(context.Self) is not { Length: > 0 } site) return null;
        foreach (var member in ring.Members)
        {
            if (member.Rack != site && context.IsRoutable(member.Id) && !silent.Contains(member.Id)) return null;
        }

        return $"Site '{site}' reaches no other site, and a write must be stored in two.";
    }

    /// <summary>Like <see cref="Describe"/>, as a whole error message.</summary>
    public static string? RefusalOf(RequestContext context) => Describe(context) is { } isolation
        ? $"{isolation} Nothing was changed. Use a node in another site, or restore the connection."
        : null;

    /// <summary>Whether it is isolated, and not merely by links that have closed and may be about to reconnect.</summary>
    public static bool IsLasting(RequestContext context) =>
        context.Peers.Health.Silent is { IsEmpty: false } silent && Describe(context) is not null
        && (silent.Any(context.IsRoutable) || silent.Count >= context.Peers.Distances.Links.Count);

    /// <summary>Returns the error for a client's write during a lasting isolation, or null if the request must run.</summary>
    public static string? RefusalOf(RequestContext context, ClientProtocol.ILeaderRequest request)
    {
        if (!IsLasting(context)) return null;
        var onlyReads = request is ClientProtocol.StrongKeyRequest { Command: StrongOperation.Get }
            || (request is ClientProtocol.RunCommand command && InternalBuckets.OnlyReads(command));
        return onlyReads ? null : RefusalOf(context);
    }
}

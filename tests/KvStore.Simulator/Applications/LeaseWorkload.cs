using KvStore.Client;
using KvStore.Coordination;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Applications;

/// <summary>
/// Competes for leases. No two processes may hold one at the same time, even if one is paused or has crashed. Fencing tokens must
/// rise, and a holder that loses its lease must be told.
/// </summary>
internal sealed class LeaseWorkload(World world) : IApplicationWorkload
{
    private static readonly string[] Names = ["first", "second"];
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(2);

    private readonly List<KvLease> _leases = [];
    private readonly Dictionary<string, (ulong Token, TimeSpan HeldAt)> _latest = [];
    private readonly List<string> _violations = [];

    public int Operations { get; private set; }

    public Task Run(Application application, CancellationToken stopped) =>
        Task.WhenAll(Names.Select(name => Compete(application, application.Lease(name), stopped)));

    /// <summary>Leases are not fair, so it is enough that any process holds them.</summary>
    public bool HasProgressed(Application application, TimeSpan since) =>
        Names.All(name => _latest.GetValueOrDefault(name).HeldAt > since);

    public Task<IEnumerable<string>> Check(Application reader) => Task.FromResult(_violations.AsEnumerable());

    private async Task Compete(Application application, KvLease lease, CancellationToken stopped)
    {
        for (_leases.Add(lease); !stopped.IsCancellationRequested; await application.Idle(Poll))
        {
            var lost = new TaskCompletionSource();
            try
            {
                if (!await RequestObserver.Observe(lease.Acquire(_ => lost.TrySetResult()))) continue;
            }
            catch (KvException)
            {
                continue;
            }
            Operations++;
            for (var isNew = true; Observe(lease, isNew) && !stopped.IsCancellationRequested; isNew = false)
            {
                if (application.Process.Random.Chance(0.1)) break;
                await application.Idle(Poll);
            }
            // Without the callback, the run does not end.
            await (lease.CheckLease() ? lease.Release() : lost.Task);
        }
    }

    /// <summary>Returns whether the lease is held.</summary>
    private bool Observe(KvLease lease, bool isNew)
    {
        if (lease.FencingToken is not { } token) return false;
        var name = lease.Settings.LeaseName;
        var owner = lease.Settings.OwnerName;
        foreach (var rival in _leases.Where(other => other != lease && other.Settings.LeaseName == name && other.CheckLease()))
            _violations.Add($"two holders: {owner} and {rival.Settings.OwnerName} hold {name} at {world.Now}");
        if (_latest.TryGetValue(name, out var latest) && (isNew ? token <= latest.Token : token != latest.Token))
            _violations.Add($"stale token: {owner} holds {name} with {token} after {latest.Token}, at {world.Now}");
        _latest[name] = (token, world.Now);
        return true;
    }
}

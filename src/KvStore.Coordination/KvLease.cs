using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Client.Locking;
using KvStore.Core.Identity;

namespace KvStore.Coordination;

/// <summary>
/// An Akka.Coordination lease in a strong bucket. It renews itself, and depends on no wall clock unless it is the split-brain
/// resolver's. No two live processes may use the same owner name. Thread-safe: acquisitions and releases run in the order of
/// their calls.
/// </summary>
public sealed class KvLease : Lease
{
    /// <summary>The value for <c>use-lease</c> and <c>lease-implementation</c>.</summary>
    public const string ConfigPath = "akka.coordination.lease.kvstore";

    private static readonly Config Defaults = ConfigurationFactory.FromResource("lease.conf", typeof(KvLease).Assembly);

    private readonly KvClient _client;
    private readonly LockTerms _terms;
    private readonly ResolverGuard _guard;
    private readonly Lock _gate = new();
    private Task _lastOperation = Task.CompletedTask;
    private volatile HeldLock? _held;
    private CancellationTokenRegistration _onLost;

    /// <summary>Called by <see cref="LeaseProvider"/>.</summary>
    /// <exception cref="ConfigurationException">A setting is invalid, or this is the split-brain resolver's lease and its store
    /// is in the same cluster.</exception>
    public KvLease(LeaseSettings settings, ExtendedActorSystem system) : base(settings)
    {
        var config = settings.LeaseConfig.WithFallback(Defaults.GetConfig(ConfigPath));
        var times = settings.TimeoutSettings;
        if (!BucketName.TryCreate(config.GetString("bucket"), out var bucket, out var problem)
            || !Key.TryCreate(System.Text.Encoding.UTF8.GetBytes(settings.LeaseName), out var key, out problem))
            throw new ConfigurationException($"The lease '{settings.LeaseName}' cannot be used: {problem}");
        if (times.HeartbeatTimeout > TimeSpan.FromDays(1) || times.HeartbeatInterval <= TimeSpan.Zero)
            throw new ConfigurationException(
                "A lease's heartbeat-timeout is at most 1 day, and its heartbeat-interval above zero.");
        _guard = new ResolverGuard(
            system, settings.LeaseName, hasContactPoints: config.GetStringList("contact-points").Count > 0);
        _client = SharedClients.Of(system).For(config);
        _terms = new LockTerms(new BucketKey(bucket, key), settings.OwnerName, times.HeartbeatTimeout, times.HeartbeatInterval)
        {
            // The resolver asks only once, and so would never see an abandoned lease unchanged for the timeout.
            ExpiresAfter = _guard.IsResolvers ? 3 * times.HeartbeatTimeout : null,
        };
    }

    /// <summary>A number that is higher for each new holder; null unless the lease is held.</summary>
    public ulong? FencingToken => _held is { IsHeld: true } held ? held.FencingToken : null;

    /// <summary>Returns the fallback configuration.</summary>
    public static Config DefaultConfig() => Defaults;

    /// <inheritdoc/>
    public override Task<bool> Acquire() => Acquire(leaseLostCallback: null);

    /// <summary>Tries to acquire the lease. The task fails if the cluster does not tell who holds it.</summary>
    /// <param name="leaseLostCallback">Called once if the lease is lost before it is released.</param>
    public override Task<bool> Acquire(Action<Exception>? leaseLostCallback) => InOrder(async () =>
    {
        if (!CheckLease())
        {
            // Its last renewal must not overwrite the new acquisition.
            if (_held is { } lost) await lost.Release();
            await _guard.Check(_client);
            _held = await _client.Locks.TryTake(
                _terms, _client.Now + Settings.TimeoutSettings.OperationTimeout, CancellationToken.None);
        }
        else if (leaseLostCallback is not null) _onLost.Unregister();
        if (_held is not { } held) return false;
        if (leaseLostCallback is not null)
            _onLost = held.Lost.Register(() => leaseLostCallback(new LeaseException(
                $"The lease '{Settings.LeaseName}' could not be renewed in time, or has a new owner. "
                + "Stop the work that it protects.")));
        return true;
    });

    /// <summary>Releases the lease. Returns false if the cluster did not confirm that; the lease then expires.</summary>
    public override Task<bool> Release() => InOrder(async () =>
    {
        if (_held is not { } held) return true;
        _onLost.Unregister();
        _held = null;
        return await held.Release();
    });

    /// <inheritdoc/>
    public override bool CheckLease() => _held is { IsHeld: true };

    private Task<bool> InOrder(Func<Task<bool>> operation)
    {
        lock (_gate)
        {
            var task = _lastOperation.ContinueWith(_ => operation(), TaskScheduler.Default).Unwrap();
            _lastOperation = task;
            return task;
        }
    }
}

using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Persistence.Query;
using KvStore.Client;
using KvStore.Client.Diagnostics;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Persistence.Storage;
using KvStore.Transport;

namespace KvStore.Persistence.Projections;

/// <summary>
/// A handler that turns a journal's events into the keys of a strong bucket, where each event takes effect exactly once. The
/// methods work in any process of the application, and throw <see cref="KvException"/> if the store fails. Thread-safe.
/// </summary>
public sealed class KvProjection
{
    internal const string TelemetryName = "KvStore.Persistence";

    private const int MaxLag = 10_000;

    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(2);

    private readonly ActorSystem _system;
    private readonly Func<EventEnvelope, IProjectionTransaction, Task> _handler;

    internal KvProjection(
        ActorSystem system, string name, Func<EventEnvelope, IProjectionTransaction, Task> handler, KvProjectionOptions options)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(handler);
        if (!BucketName.TryCreate(ProjectionKeys.BucketPrefix + name, out var bucket, out var problem))
            throw new ArgumentException($"The projection's bucket would be 'projection-{name}'. {problem}", nameof(name));
        if (options.StartAfter is < 0 or long.MaxValue)
            throw new ArgumentException("StartAfter must be 0, or the offset of an event.", nameof(options));
        var journal = KvPersistence.ChooseJournal(system.Settings.Config, options.JournalPluginId);
        if (journal is null || journal != (options.JournalPluginId ?? journal))
            throw new ConfigurationException(
                $"Projection '{name}' needs a journal of KvStore. Add one, and set JournalPluginId unless it is the default.");
        _system = system;
        Name = name;
        _handler = handler;
        Options = options;
        JournalId = journal;
        Index = options.Tag is null ? JournalKeys.AllEvents : JournalKeys.Tag(JournalStore.NameOf(options.Tag, "tag"));
        Journal = JournalStore.Of(system, journal);
        Store = new ProjectionStore(Journal.Client, bucket, options);
    }

    /// <summary>The projection's name.</summary>
    public string Name { get; }

    /// <summary>The strong bucket that holds its keys, in the journal's cluster: <c>projection-NAME</c>.</summary>
    public string Bucket => Store.Bucket.Value;

    internal KvProjectionOptions Options { get; }

    internal string JournalId { get; }

    internal JournalStore Journal { get; }

    internal Key Index { get; }

    internal ProjectionStore Store { get; }

    /// <summary>
    /// Starts a projection. Call it on every member, and Cluster Sharding runs the handler on one. Without Akka.Cluster, the
    /// handler runs in this actor system.
    /// </summary>
    /// <param name="system">The actor system.</param>
    /// <param name="name">1 to 53 lower-case letters, digits, dots, hyphens and underscores.</param>
    /// <param name="handler">Receives the events in order, one at a time. It receives one again if its commit fails.</param>
    /// <param name="options">The options; null for all events of the default journal.</param>
    public static KvProjection Start(
        ActorSystem system, string name, Func<EventEnvelope, IProjectionTransaction, Task> handler,
        KvProjectionOptions? options = null)
    {
        var projection = new KvProjection(system, name, handler, options ?? new KvProjectionOptions());
        if (!system.WithExtension<Registry, Provider>().ByName.TryAdd(name, projection))
            throw new ArgumentException($"There is already a projection '{name}'. Give each its own name.", nameof(name));
        if (projection.Journal.IsClosed) return projection;
        var props = Props.Create(() => new ProjectionActor(projection)).WithDeploy(Deploy.Local);
        if (system.Settings.HasCluster) projection.StartSharded(props);
        else system.ActorOf(props, projection.Bucket);
        return projection;
    }

    /// <summary>Returns a projection that was started in this actor system, wherever its handler runs.</summary>
    /// <exception cref="ArgumentException">There is none with this name.</exception>
    public static KvProjection Get(ActorSystem system, string name) =>
        system.WithExtension<Registry, Provider>().ByName.TryGetValue(name, out var projection)
            ? projection
            : throw new ArgumentException($"No projection '{name}' has been started in this actor system.", nameof(name));

    /// <summary>Returns a value that the handler has committed, or the default of <typeparamref name="T"/>.</summary>
    public Task<T?> GetAsync<T>(
        string key, IValueSerializer<T>? serializer = null, CancellationToken cancellationToken = default) =>
        CallerContext.Without(() => Store.Get(key, serializer, cancellationToken));

    /// <summary>
    /// Returns the progress. With a lag of 0 and no problem, the keys include every event that was confirmed before the call,
    /// except those that were already deleted when the projection or its last rebuild began.
    /// </summary>
    public Task<ProjectionStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        CallerContext.Without(() => ReadStatus(cancellationToken).WaitAsync(cancellationToken));

    /// <summary>
    /// Makes the projection delete all keys of its bucket, and handle all stored events again. It returns once the request is
    /// stored, and the rebuild then survives restarts.
    /// </summary>
    public Task RebuildAsync(CancellationToken cancellationToken = default) =>
        CallerContext.Without(() => Store.BeginRebuild(cancellationToken));

    internal ProjectionRunner NewRunner() => new(_system, this, _handler);

    private void StartSharded(Props props)
    {
        // The extension adds its default settings, so it comes first.
        var sharding = ClusterSharding.Get(_system).Settings;
        var settings = ShardedDaemonProcessSettings.Create(_system)
            .WithShardingSettings(sharding).WithKeepAliveInterval(KeepAliveInterval);
        if (Options.Role is { } role) settings = settings.WithRole(role);
        // Until the member is up, a region would buffer its keep-alive messages, warn about them, and delay a shutdown.
        Akka.Cluster.Cluster.Get(_system).RegisterOnMemberUp(
            () => ShardedDaemonProcess.Get(_system).Init(Bucket, 1, _ => props, settings, PoisonPill.Instance));
    }

    /// <summary>Deletions, imports and restores leave gaps between offsets, so the lag is counted in the index.</summary>
    private async Task<ProjectionStatus> ReadStatus(CancellationToken cancelled)
    {
        ClientTelemetry.IsPolling = true;
        var journal = await Journal.Open();
        var reader = journal.Reader;
        await reader.AwaitIndex(Index);
        var position = await Store.Position(cancelled);
        var problem = await Store.Problem(cancelled) ?? await ReadDefect(journal, position, cancelled);
        var after = position.Offset;
        var last = long.MaxValue;
        var lag = 0;
        while (after < last && lag < MaxLag)
        {
            var page = await reader.Entries(Index, after);
            after = page.Reached;
            last = page.LastOffset;
            lag += page.Entries.Count;
        }
        // The runner has yet to find out whether it has missed deleted events.
        var hasUncheckedOffsets = position.CheckedTo is not null && position.Passed < last;
        lag = Math.Clamp(lag, position.IsClearing || hasUncheckedOffsets ? 1 : 0, MaxLag);
        return new ProjectionStatus { Offset = position.Offset, LastOffset = last, Lag = lag, Problem = problem };
    }

    /// <summary>A restore or a rewind is reported at once, although no runner may have stored its defect yet.</summary>
    private async Task<string?> ReadDefect(OpenJournal journal, ProjectionPosition position, CancellationToken cancelled)
    {
        // A stored defect concerns the keys that the rebuild is deleting.
        if (position.IsClearing) return null;
        var defect = await Store.Defect(cancelled)
            ?? await (await IndexHistory.Read(journal, Index, position)).FindLostEvents(position);
        return defect is null
            ? null
            : $"{defect} The projection continues. Rebuild it from the stored events, or correct its keys and run: "
                + $"kv delete '{ProjectionKeys.Defect}' --bucket {Bucket}";
    }

    internal sealed class Registry : IExtension
    {
        public ConcurrentDictionary<string, KvProjection> ByName { get; } = [];
    }

    internal sealed class Provider : ExtensionIdProvider<Registry>
    {
        public override Registry CreateExtension(ExtendedActorSystem system) => new();
    }
}

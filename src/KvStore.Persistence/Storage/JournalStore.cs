using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;
using KvStore.Transport;

namespace KvStore.Persistence.Storage;

/// <summary>
/// An actor system's connection to one journal, which its three plugins share. It creates the journal at the first use.
/// Thread-safe.
/// </summary>
internal sealed class JournalStore
{
    private const string Closed = "The journal is closed, because StoreOnly is set. Nothing was done. Restart without it.";

    public static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly WantedLayout _wanted;
    private readonly Lock _gate = new();
    private Task<OpenJournal>? _opening;

    private JournalStore(ActorSystem system, string pluginId)
    {
        var config = (system.Settings.Config.GetConfig(pluginId) ?? throw new ConfigurationException(
                $"There is no journal {pluginId}. Add KvPersistence.DefaultConfig() as a fallback to the configuration."))
            .WithFallback(KvPersistence.DefaultConfig().GetConfig(KvPersistence.JournalId));
        _wanted = WantedLayout.Read(config);
        Timeout = config.GetTimeSpan("timeout");
        if (!JournalLayout.IsSliceCount(_wanted.ForNewJournal.Slices) || Timeout <= TimeSpan.Zero)
            throw new ConfigurationException(
                $"{pluginId}: slices must be a power of two up to {JournalLayout.Shards}, and timeout must be above zero.");
        Bucket = BucketName.TryCreate(config.GetString("bucket"), out var bucket, out var problem)
            ? bucket
            : throw new ConfigurationException($"{pluginId}.bucket: {problem}");
        Client = SharedClients.Of(system).For(config);
        Serializer = new PayloadSerializer(system, config.GetString("serializer") is { Length: > 0 } name ? name : null);
        IsClosed = system.Settings.Setup.Get<StoreOnlySetup>().HasValue;
        Source = system.WithExtension<Stores, Provider>().SourceFor(Client);
    }

    public KvClient Client { get; }

    public BucketName Bucket { get; }

    public bool IsClosed { get; }

    public TimeSpan Timeout { get; }

    public PayloadSerializer Serializer { get; }

    public WriteSource Source { get; }

    public SnapshotLoads Loads { get; } = new();

    public StaleActors StaleActors { get; } = new();

    /// <exception cref="ConfigurationException">The plugin's settings are invalid.</exception>
    public static JournalStore Of(ActorSystem system, string pluginId) => system.WithExtension<Stores, Provider>().ById
        .GetOrAdd(pluginId, _ => new Lazy<JournalStore>(() => new JournalStore(system, pluginId))).Value;

    /// <summary>Returns the stored form of a persistence id or a tag.</summary>
    /// <exception cref="ArgumentException">It is empty, too long, or not valid Unicode.</exception>
    public static Key NameOf(string? text, string what) =>
        StrictUtf8.GetBytes(text ?? "") is { Length: > 0 and <= JournalKeys.MaxNameBytes } bytes
            ? Key.Create(bytes)
            : throw new ArgumentException(
                $"A {what} has 1 to {JournalKeys.MaxNameBytes} bytes in UTF-8, and this one has "
                + $"{StrictUtf8.GetByteCount(text ?? "")}. Nothing was done.");

    public UniqueId NextId() => Source.Next();

    /// <exception cref="KvException">The journal could not be opened. The next call tries again.</exception>
    public Task<OpenJournal> Open()
    {
        if (IsClosed) return Task.FromException<OpenJournal>(new KvException(Closed));
        lock (_gate)
        {
            if (_opening is null or { IsFaulted: true } or { IsCanceled: true })
                _opening = CallerContext.Without(() => Repeat(TryOpen));
            return _opening;
        }
    }

    /// <summary>Opens the journal for a change by the actor with this id.</summary>
    /// <exception cref="KvException">The journal could not be opened, or the actor knows an earlier one.</exception>
    public async Task<OpenJournal> OpenForChange(Key id)
    {
        var journal = await Open();
        StaleActors.RequireRecovered(id);
        return journal;
    }

    /// <summary>
    /// Returns why the cluster cannot serve the journal now, or null if it can. It does not create the journal, so that a new
    /// cluster stays empty for a restore.
    /// </summary>
    public async Task<string?> FindProblem(CancellationToken cancelled)
    {
        if (IsClosed) return Closed;
        try
        {
            if (_opening is not { IsCompletedSuccessfully: true } && !await ExistsIn(Bucket, cancelled)) return null;
            var journal = await Open().WaitAsync(Client.Options.RequestTimeout, Client.Timers, cancelled);
            var reads = Enumerable.Range(0, journal.Layout.Slices)
                .Select(slice => Client.Send(new GetRows(journal.Slice(slice), []), cancelled));
            var failed = Array.FindAll(await Task.WhenAll(reads), outcome => outcome.Status != WriteStatus.Done);
            return failed.Length == 0
                ? null
                : $"{failed.Length} of {journal.Layout.Slices} slices are unavailable: {failed[0].Problem}";
        }
        catch (Exception problem) when (problem is KvException or TimeoutException)
        {
            return problem is KvException ? problem.Message : "The journal has not been opened yet: the cluster does not answer.";
        }
    }

    /// <summary>Makes the next use read the layout again, because the bucket may have been dropped or emptied.</summary>
    public void Forget(OpenJournal journal)
    {
        lock (_gate)
        {
            if (_opening is { IsCompletedSuccessfully: true } opened && opened.Result == journal) _opening = null;
        }
    }

    private async Task<bool> ExistsIn(BucketName bucket, CancellationToken cancelled) =>
        await Client.FindBucket(bucket, cancelled) is { IsStrong: true }
        && (await Client.Strong(bucket).GetAsync(JournalLayout.MarkerKey, cancelled)).EnsureDone().Data is not null;

    private async Task<OpenJournal> Repeat(Func<Task<OpenJournal>> attempt)
    {
        for (var deadline = Client.Now + Timeout; ; await Client.Pause(RetryAfter, CancellationToken.None))
        {
            try
            {
                var journal = await attempt();
                StaleActors.OnOpened(journal.Identity);
                return journal;
            }
            catch (KvException problem) when (problem.Status is WriteStatus.NotDone or WriteStatus.Unknown
                && !problem.IsDenial && Client.Now < deadline)
            {
                // The cluster may still be forming.
            }
        }
    }

    private async Task<OpenJournal> TryOpen()
    {
        var ring = await Client.RequireRing(isFresh: true, CancellationToken.None);
        await Client.EnsureBucketAsync(Bucket.Value, BucketPolicy.Strong);
        var definition = await Client.FindBucket(Bucket, CancellationToken.None);
        var keys = Client.Strong(Bucket);
        var marker = (await keys.GetAsync(JournalLayout.MarkerKey)).EnsureDone();
        if (marker.Data is null)
            marker = await keys.CompareAndSetAsync(JournalLayout.MarkerKey, marker.Version, _wanted.ForNewJournal.Encode());
        if (marker.Status != StrongStatus.Mismatch) marker.EnsureDone();
        return JournalLayout.Parse(marker.Data.GetValueOrDefault().Span) switch
        {
            null => throw ResultExtensions.Failure(
                WriteStatus.WrongType,
                $"The key {JournalLayout.MarkerKey} in bucket '{Bucket}' does not describe a journal of this release: "
                + $"'{marker.Text}'. Nothing was done. Use another bucket, or the release that wrote it."),
            { Restoring: var (_, backup) } => throw new KvException(
                $"The journal in bucket '{Bucket}' is being restored from backup {backup}. Nothing was done. "
                + "Wait for kv restore, or run it again if it was interrupted."),
            { Importing: not null } => throw new KvException(
                $"The import into the journal in bucket '{Bucket}' is not finished. Nothing was done. "
                + "Stop the application that uses SQL, and run kv journal import with --finish."),
            var layout when !_wanted.Allows(layout) => throw ResultExtensions.Failure(
                WriteStatus.WrongType,
                $"The journal in bucket '{Bucket}' was created with slices = {layout.Slices} and all-events = "
                + $"{(layout.IndexesAll ? "on" : "off")}, which cannot change. Nothing was done. Remove the settings that "
                + "differ (the options Slices and IndexAllEvents), or use another bucket."),
            var layout => new OpenJournal(this, layout, ring.Cluster, definition?.CreatedAt ?? RingEpoch.None),
        };
    }

    internal sealed class Stores : IExtension
    {
        private WriteSource? _source;

        public ConcurrentDictionary<string, Lazy<JournalStore>> ById { get; } = [];

        public WriteSource SourceFor(KvClient client) =>
            LazyInitializer.EnsureInitialized(ref _source, () => new WriteSource(client.NextRandom()));
    }

    internal sealed class Provider : ExtensionIdProvider<Stores>
    {
        public override Stores CreateExtension(ExtendedActorSystem system) => new();
    }
}

/// <summary>The settings that are fixed when a journal is created. Null stands for <c>auto</c>. Immutable.</summary>
internal sealed record WantedLayout(int? Slices, bool? IndexesAll)
{
    private const int DefaultSlices = 8;

    public JournalLayout ForNewJournal => new(Slices ?? DefaultSlices, IndexesAll ?? true);

    public static WantedLayout Read(Config plugin) => new(
        plugin.GetString("slices") == "auto" ? null : plugin.GetInt("slices"),
        plugin.GetString("all-events") == "auto" ? null : plugin.GetBoolean("all-events"));

    public bool Allows(JournalLayout stored) =>
        (Slices is null || Slices == stored.Slices) && (IndexesAll is null || IndexesAll == stored.IndexesAll);
}

/// <summary>
/// Identifies an actor system as the writer of persistence ids. All its plugins share one, because an actor's snapshot store may
/// reach the journal through another plugin than its events do. Thread-safe.
/// </summary>
/// <param name="id">A random number.</param>
internal sealed class WriteSource(ulong id)
{
    private ulong _writes;

    public ulong Id => id;

    public UniqueId Next() => new(id, Interlocked.Increment(ref _writes));
}

using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using KvStore.Client.Hosting;
using KvStore.Persistence;
using KvStore.Persistence.Query;
using KvStore.Persistence.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting;

/// <summary>
/// Adds the three plugins of one journal to a hosted actor system.
/// <para>Invariant: it neither moves a journal that was added before, nor replaces it as the default.</para>
/// </summary>
internal sealed class HostedJournal(AkkaConfigurationBuilder builder, KvStorePersistenceOptions options)
{
    private const string DefaultPlugin = "akka.persistence.journal.plugin", InMemoryPlugin = "akka.persistence.journal.inmem";

    private const string Dispatcher = "akka.persistence.dispatchers";

    /// <summary>Marks the journals that this class has added. It is not a setting for users.</summary>
    private const string Added = "hosted";

    private readonly string _id = options.JournalPluginId;

    private Config Section => builder.Current().GetConfig(_id);

    public AkkaConfigurationBuilder Add()
    {
        AddDefaults();
        AddOptions();
        ChooseDefault();
        // Invalid options fail the host's start, instead of the first persistent actor.
        builder.StartActors((ActorSystem system, IActorRegistry _) => { JournalStore.Of(system, _id); });
        // Akka.Persistence.Hosting always writes the serializer.
        var name = new JournalName { Identifier = options.PluginIdentifier, Serializer = Section.GetString("serializer") };
        return builder.WithJournal(name, journal =>
        {
            journal.WithHealthCheck(
                HealthStatus.Unhealthy, $"{options.PluginIdentifier}-journal", ["akka", "kvstore", "persistence", "ready"]);
            options.ConfigureJournal?.Invoke(journal);
        });
    }

    private void AddDefaults()
    {
        if (options.PluginIdentifier is null or "" or "kv" or "inmem" or "local" or "proxy" or "plugin"
            || !options.PluginIdentifier.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_')
            || (builder.Current().HasPath($"{_id}.class") && !KvPersistence.IsJournal(builder.Current(), _id)))
            throw new ArgumentException(
                $"The PluginIdentifier '{options.PluginIdentifier}' is invalid, or belongs to another plugin. "
                + "Choose another, of letters, digits, hyphens and underscores.");
        builder.AddHocon(KvPersistence.DefaultConfig().GetConfig(Dispatcher).MoveTo(Dispatcher), HoconAddMode.Append);
        AddPlugin(_id, KvPersistence.JournalId, ("bucket", options.DefaultBucket));
        AddPlugin(options.SnapshotPluginId, KvPersistence.SnapshotStoreId, ("write-plugin", _id));
        AddPlugin(options.QueryPluginId, KvReadJournal.Identifier, ("write-plugin", _id));

        void AddPlugin(string id, string standard, (string, object?) difference)
        {
            var own = OptionsHocon.ConfigOf(id, [difference]);
            var shared = KvPersistence.DefaultConfig().GetConfig(standard).MoveTo(id);
            builder.AddHocon(own, HoconAddMode.Append).AddHocon(shared, HoconAddMode.Append);
            new HiddenSettings(nameof(KvStorePluginExtensions.WithKvStorePersistence), id, own, shared).Forbid(builder);
        }
    }

    private void AddOptions()
    {
        var earlier = Section.HasPath(Added) ? Location() : null;
        builder.AddSettings(
            _id,
            [
                .. options.Cluster?.SettingsOver(Section) ?? [], ("bucket", options.BucketOption.Given),
                ("slices", options.SlicesOption.Given), ("all-events", options.IndexAllEventsOption.Given),
                ("timeout", options.TimeoutOption.Given), (Added, true),
            ]);
        if (earlier is not null && earlier != Location())
            throw new ArgumentException(
                $"A second WithKvStorePersistence would move the journal '{options.PluginIdentifier}' from {earlier} to "
                + $"{Location()}, and hide its events. Give each journal its own PluginIdentifier.");
    }

    private string Location() => $"bucket '{Section.GetString("bucket")}'"
        + (Section.GetStringList("contact-points", []) is { Count: > 0 } nodes ? $" at {string.Join(", ", nodes)}" : "");

    private void ChooseDefault()
    {
        var named = builder.Current().GetString(DefaultPlugin);
        var other = named is "" or InMemoryPlugin || named == _id ? null : named;
        var isAsked = options.IsDefaultOption.Given as bool?;
        if (!(isAsked ?? (other is null || _id == KvPersistence.JournalId))) return;
        if (other is not null && builder.Current().HasPath($"{other}.{Added}"))
            throw new ArgumentException($"{other} and {_id} cannot both be the default journal. Set IsDefault = false for one.");
        // Either choice could hide events: the application may have them in the other journal, or already in this one.
        if (other is not null && isAsked is null)
            throw new ArgumentException(
                $"WithKvStorePersistence would replace the default journal {other}, whose events actors would no longer recover. "
                + "Set IsDefault to true to replace it, or to false to keep it.");
        builder.AddSettings("akka.persistence", [("journal.plugin", _id), ("snapshot-store.plugin", options.SnapshotPluginId)]);
    }

    /// <summary>Names the journal for Akka.Persistence.Hosting, which adds its event adapters and its health check.</summary>
    private sealed class JournalName() : JournalOptions(isDefault: false)
    {
        public override string Identifier { get; set; } = "";

        protected override Config InternalDefaultConfig => KvPersistence.DefaultConfig().GetConfig(KvPersistence.JournalId);
    }
}

using Akka.Configuration;
using KvStore.Core.Journals;

namespace KvStore.Persistence.Storage;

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

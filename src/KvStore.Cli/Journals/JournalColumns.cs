using System.Text;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Journals;

namespace KvStore.Cli.Journals;

/// <summary>
/// The columns of the lists of kv journal.
/// <para>Invariant: no stored control character is printed. The node has escaped those in JSON payloads.</para>
/// </summary>
internal static class JournalColumns
{
    public static OutputColumn<JournalSummary>[] Journals =>
    [
        new("bucket", row => Escaped(row.Bucket)),
        new("state", row => row.State),
        new("slices", row => row.Slices),
        new("all events", row => row.AllEvents),
        new("events", row => row.Events),
        new("snapshots", row => row.Snapshots),
        new("bytes", row => row.Bytes),
    ];

    public static OutputColumn<PersistenceIdSummary>[] Ids =>
    [
        new("id", row => Escaped(row.Id)),
        new("highest", row => row.Highest),
        new("deleted to", row => row.DeletedTo),
        new("purging", row => row.Purging ? "unfinished" : ""),
    ];

    public static OutputColumn<TagSummary>[] Tags =>
        [new("tag", row => Escaped(row.Tag)), new("last offset", row => row.LastOffset)];

    /// <summary>The events of one persistence id.</summary>
    public static OutputColumn<ShownRecord>[] Events =>
        [Sequence, Time, new("tags", row => Escaped(string.Join(',', row.Tags))), Serializer, Manifest, Payload];

    /// <summary>The events of a tag, or of the whole journal.</summary>
    public static OutputColumn<ShownRecord>[] IndexedEvents =>
        [new("offset", row => row.Offset), new("id", row => Escaped(row.Id)), .. Events];

    public static OutputColumn<ShownRecord>[] Snapshots =>
        [Sequence, Time, Serializer, Manifest, new("bytes", row => row.Bytes), Payload];

    private static OutputColumn<ShownRecord> Sequence => new("sequence", row => row.Sequence);

    private static OutputColumn<ShownRecord> Time => new("time", row => row.Time);

    private static OutputColumn<ShownRecord> Serializer => new("serializer", row => row.Serializer);

    private static OutputColumn<ShownRecord> Manifest => new("manifest", row => Escaped(row.Manifest));

    private static OutputColumn<ShownRecord> Payload => new("payload", PayloadOf);

    private static string PayloadOf(ShownRecord row) => row.Format == "json"
        ? row.Payload
        : (row.Format == "base64" ? "base64:" : "") + Escaped(row.Payload) + (row.Cut ? "..." : "");

    private static string Escaped(string text) => TerminalEscaping.Cell(Encoding.UTF8.GetBytes(text));
}

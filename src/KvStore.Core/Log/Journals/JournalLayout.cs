using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Journals;

/// <summary>
/// The settings that a journal keeps for its whole life. They are stored as text under an ordinary key of its bucket, so that the
/// bucket does not look empty. docs/internals/event-journal.md describes the journal.
/// </summary>
/// <param name="Slices">The number of slices: a power of two, up to <see cref="Shards"/>.</param>
/// <param name="IndexesAll">Whether it has an index of all events.</param>
internal sealed partial record JournalLayout(int Slices, bool IndexesAll)
{
    /// <summary>The number of groups of persistence ids. The ids of one group share a slice in every journal.</summary>
    public const int Shards = 128;

    public static readonly Key MarkerKey = Key.Of("akka-persistence-journal");

    /// <summary>
    /// While a restore fills the journal: its start, in milliseconds since 1970, and the backup. Otherwise null.
    /// </summary>
    public (long Since, string Backup)? Restoring { get; init; }

    /// <summary>Until an import is finished: the SQL ordering up to which it has copied. Otherwise null.</summary>
    public long? Importing { get; init; }

    /// <summary>The highest SQL ordering of a finished import, or 0.</summary>
    public long ImportedTo { get; init; }

    public static bool IsSliceCount(int count) => count <= Shards && int.IsPow2(count);

    public static int ShardOf(ReadOnlySpan<byte> persistenceId) => (int)(StableHash.Of(persistenceId) % Shards);

    /// <summary>Returns null if the text is not a layout of this format.</summary>
    public static JournalLayout? Parse(ReadOnlySpan<byte> text) =>
        Syntax().Match(Encoding.UTF8.GetString(text)) is { Success: true, Groups: var groups }
        && IsSliceCount((int)NumberOf(groups["slices"]))
            ? new JournalLayout((int)NumberOf(groups["slices"]), groups["all"].Value == "on")
            {
                Importing = groups["importing"].Success ? NumberOf(groups["importing"]) : null,
                ImportedTo = groups["imported"].Success ? NumberOf(groups["imported"]) : 0,
                Restoring = groups["since"].Success ? (NumberOf(groups["since"]), groups["backup"].Value) : null,
            }
            : null;

    public int SliceOf(ReadOnlySpan<byte> persistenceId) => ShardOf(persistenceId) % Slices;

    /// <summary>Whether the event with this chunk number was imported. The number is then its SQL ordering.</summary>
    public bool IsImported(long chunk) => Importing is not null || chunk <= ImportedTo;

    public byte[] Encode() => Encoding.UTF8.GetBytes(FormattableString.Invariant(
        $"format=1 slices={Slices} all-events={(IndexesAll ? "on" : "off")}")
        + (Importing is not null ? FormattableString.Invariant($" importing={Importing}") : "")
        + (ImportedTo > 0 ? FormattableString.Invariant($" imported={ImportedTo}") : "")
        + (Restoring is var (since, backup) ? FormattableString.Invariant($" restoring={since}/{backup}") : ""));

    private static long NumberOf(Group digits) => long.Parse(digits.Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(
        @"^format=1 slices=(?<slices>[0-9]{1,3}) all-events=(?<all>on|off)"
        + "( importing=(?<importing>[0-9]{1,15})| imported=(?<imported>[0-9]{1,15}))?"
        + @"( restoring=(?<since>[0-9]{1,15})/(?<backup>.+))?\z")]
    private static partial Regex Syntax();
}

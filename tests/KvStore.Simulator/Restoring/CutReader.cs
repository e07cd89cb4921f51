using System.Text;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Backups.Restore;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Simulator.Restoring;

/// <summary>Chooses, replays and merges a cut with the code of <c>kv restore</c>, and returns what that would send.</summary>
internal static class CutReader
{
    private static readonly RestoreSelection Everything = new([], new HashSet<Key>(), []);

    /// <exception cref="BackupException">The restore would be refused, or would warn of missing data.</exception>
    public static RestoredBooks Read(BackupFolder folder, DateTimeOffset time, PostingPlaces places)
    {
        var options = new ReplayOptions(new MemoryFileSystem(), "/scratch") { IsSingleThreaded = true };
        using var saved = CutReplay.Run(folder, ChosenCut.Of(folder, folder.ReadCatalog(), time), options, CancellationToken.None)
            .GetAwaiter().GetResult();
        using var backup = new MergedBackup(saved, Everything, time.ToUnixTimeMilliseconds());
        var survey = new BackupSurvey(backup, Everything);
        var parts = new List<BackupPart>();
        foreach (var part in Everything.PartsOf(saved.Manifest.Ring))
        {
            var before = RecordsIn(survey);
            survey.Add(part, CancellationToken.None);
            // Most parts are empty, and are not read again. An item can depend on a commit in a later part.
            if (RecordsIn(survey) > before || part.Bucket.Name == TableBucket.Name) parts.Add(part);
        }
        // Table streams are never restored, and every restore of a table that has one says so.
        var unexpected = survey.Warnings().Where(warning => !warning.StartsWith("the stream of table", StringComparison.Ordinal));
        if (string.Join(' ', unexpected.Concat(saved.Manifest.Doubts)) is { Length: > 0 } warnings)
            throw new BackupException(warnings);

        var books = new RestoredBooks();
        foreach (var bucket in parts.GroupBy(part => part.Bucket.Name))
        {
            if (survey.Journals.GetValueOrDefault(bucket.Key)?.Layout is { } layout)
                AddJournal(books, [.. bucket.SelectMany(backup.SortedRows)], layout, time);
            else if (bucket.Key == TableBucket.Name)
                foreach (var item in ItemsOf(places.Table, survey.Tables, bucket)) AddItem(books, item);
            else if (places.HasBucket(bucket.Key.Value))
                foreach (var key in bucket.SelectMany(part => backup.Read(part).Keys)) AddKey(books, $"{bucket.Key}", key);
        }
        return books;
    }

    private static long RecordsIn(BackupSurvey survey) => survey.Keys + survey.Journals.Values.Sum(journal => journal.Rows);

    private static IEnumerable<Item> ItemsOf(string name, SavedTables tables, IEnumerable<BackupPart> parts) =>
        from table in tables.Definitions
        where table.Name == name
        from row in parts.SelectMany(tables.ItemsOf)
        where row.Table == table.Id
        select row.Item;

    private static bool IsPosted(Key persistenceId) => PostingPlaces.Entities.Contains(TextOf(persistenceId.Memory));

    private static string TextOf(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private static void AddKey(RestoredBooks books, string bucket, RestoredKey key)
    {
        var name = TextOf(key.Key.Memory);
        if (key.Part is { } hash)
            foreach (var member in hash.Members.From(0)) books.Add(bucket, name, TextOf(member.Name), TextOf(member.Value));
        else if (key.Values is [.., var latest])
            books.AddString(bucket, name, TextOf(latest.Bytes));
    }

    public static void AddItem(RestoredBooks books, Item item)
    {
        var account = TableRequests.Text(item, "pk")!;
        foreach (var (name, value) in item.Attributes.Entries)
        {
            if (TextOf(name) is not ("pk" or "sk" or "g" or "l"))
                books.Add(RestoredBooks.Table, account, TextOf(name), $"{value}");
        }
    }

    private static void AddJournal(RestoredBooks books, List<(Key Key, Row Row)> saved, JournalLayout layout, DateTimeOffset time)
    {
        var repair = new JournalRepair();
        var words = new Dictionary<(Key, long), string>();
        foreach (var (key, row) in saved) repair.Survey(key, row);
        List<(Key Key, SortedRow Row)> rows =
        [
            .. saved.Where(one => repair.Keep(one.Key, one.Row, layout))
                .Select(one => (one.Key, new SortedRow(one.Row.Key, one.Row.Value.ToArray()))),
        ];
        rows.AddRange(repair.IndexRows(layout, time.ToUnixTimeMilliseconds(), "simulated"));
        foreach (var (key, row) in rows)
        {
            if (JournalKeys.SliceNumberOf(key) is null || row.SortKey[0] != JournalKeys.EventArea) continue;
            var id = JournalKeys.IdOf(row.SortKey);
            var number = JournalKeys.NumberOf(row.SortKey);
            if (!IsPosted(id)) continue;
            words[(id, number)] = WordIn(JournalEvent.Decode(number, row.Value, out _));
            books.Add(RestoredBooks.Journal, TextOf(id.Memory), words[(id, number)], "1");
        }
        var tag = JournalKeys.Tag(Key.Of(EntityActor.Tag));
        books.Tagged.AddRange(rows.Where(one => one.Key == tag && one.Row.SortKey[0] == JournalKeys.ChunkArea)
            .SelectMany(one => IndexChunk.Decode(one.Row.Value, JournalKeys.NumberOf(one.Row.SortKey)).Entries)
            .Where(entry => IsPosted(entry.Id))
            .Select(entry => (entry.Offset, words.GetValueOrDefault((entry.Id, entry.SequenceNr), "no event"))));
    }

    private static string WordIn(JournalEvent stored) => TextOf(EventPayload.Decode(stored.Payload)!.Value.Value.Bytes).Trim('"');
}

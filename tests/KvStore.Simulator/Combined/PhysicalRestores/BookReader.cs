using KvStore.Simulator.Restoring;
using KvStore.Simulator.Tables;

namespace KvStore.Simulator.Combined.PhysicalRestores;

/// <summary>Reads the postings from a running cluster. It reads keys by their names, so that it can judge the listings.</summary>
internal sealed class BookReader(Testbed testbed, Original original)
{
    private readonly PatientClient _client = new(testbed);
    private readonly TableSession _tables = new(testbed.World, testbed.Nodes);

    /// <summary>The keys that <see cref="Read"/> has found in each bucket of the postings.</summary>
    private readonly Dictionary<string, HashSet<string>> _keys = [];

    private string Table => original.Places.Table;

    public async Task<RestoredBooks> Read()
    {
        var books = new RestoredBooks();
        foreach (var bucket in original.Places.Buckets) await ReadBucket(books, bucket);
        await ReadTable(books);
        foreach (var entity in PostingPlaces.Entities)
        {
            foreach (var word in await _client.Append(entity)) books.Add(RestoredBooks.Journal, entity, word, "1");
        }
        var tagged = (await _client.Tagged()).Where(one => PostingPlaces.Entities.Contains(one.Entity));
        books.Tagged.AddRange(tagged.Select(one => (one.Offset, one.Word)));
        return books;
    }

    /// <summary>
    /// Compares SCAN with DBSIZE in every bucket, and with the keys of the last <see cref="Read"/>. Both are eventual, so the
    /// replicas must have converged.
    /// </summary>
    public async Task<List<string>> CheckListings()
    {
        var violations = new List<string>();
        foreach (var bucket in testbed.Nodes.Ring(testbed.Serving[0])!.Buckets.Definitions.Where(one => !one.Name.IsReserved))
        {
            var name = bucket.Name.Value;
            var listed = await Scan(name);
            if (_keys.TryGetValue(name, out var keys) && !keys.SetEquals(listed))
                violations.Add($"wrong SCAN: in {name}, it omits [{Join(keys, listed)}], and adds [{Join(listed, keys)}]");
            var size = await _client.Ask(name, "DBSIZE");
            if (size.Text != $"{listed.Count}") violations.Add($"wrong DBSIZE: {size} in {name}, where SCAN has {listed.Count}");
        }
        return violations;

        static string Join(HashSet<string> keys, HashSet<string> except) => string.Join(' ', keys.Except(except));
    }

    private async Task ReadTable(RestoredBooks books)
    {
        // The cut may precede its creation.
        if (await _tables.Until(table => table.Find(), table: Table) is null) return;
        foreach (var item in await _tables.Until(table => table.Scan(), table: Table)) CutReader.AddItem(books, item);
    }

    private async Task ReadBucket(RestoredBooks books, string bucket)
    {
        var postings = original.History.All.Where(posting => posting.Book == bucket).ToList();
        var accounts = postings.SelectMany(posting => posting.Legs).Select(leg => leg.Account).Where(name => name.Length > 0)
            .Distinct().ToList();
        string[] names =
        [
            .. accounts,
            .. accounts.Select(account => $"{{{account}}}"),
            .. postings.Where(posting => posting.Legs[0].Account.Length == 0).Select(posting => posting.Id),
            RestoredBooks.ProjectionKey,
        ];
        var replies = await _client.AskAll(
            bucket, Array.ConvertAll(names, name => accounts.Contains(name) ? $"HGETALL {name}" : $"GET {name}"));
        _keys[bucket] = [];
        foreach (var (name, reply) in names.Zip(replies).Where(read => read.Second.Texts.Length > 0))
        {
            if (reply.Kind == '-') throw testbed.World.Failed($"a read of {name} in {bucket} has failed: {reply}");
            _keys[bucket].Add(name);
            if (reply.Items is null) books.AddString(bucket, name, reply.Text);
            else foreach (var entry in reply.Texts.Chunk(2)) books.Add(bucket, name, entry[0], entry[1]);
        }
    }

    private async Task<HashSet<string>> Scan(string bucket)
    {
        var keys = new HashSet<string>();
        var cursor = "0";
        do
        {
            var page = await _client.Ask(bucket, $"SCAN {cursor} COUNT 20");
            if (page.Items is not [var next, var found]) throw testbed.World.Failed($"SCAN in {bucket} has failed: {page}");
            cursor = next.Text;
            keys.UnionWith(found.Texts);
        }
        while (cursor != "0");
        return keys;
    }
}

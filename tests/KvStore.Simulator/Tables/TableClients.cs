using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Simulator.Tables;

/// <summary>
/// Clients of a table with indexes. Some increment counters and read them, one puts and deletes items, some of which
/// expire, one adds and deletes an index, one follows the table's stream, and one creates and deletes another table. Others run
/// <see cref="TableTransfers"/>. They run until the faults have ended.
/// </summary>
internal sealed class TableClients(World world, SimulatedCluster cluster)
{
    private const string Scratch = "scratch";
    private const int Counters = 3;
    private const int StableItems = 24;
    private const int MaxOperations = 60;

    /// <summary>Makes a reply too long for the row of its sender.</summary>
    private static readonly string Padding = new('x', 200);

    private readonly TableSession _session = new(world, cluster);
    private readonly List<CounterCall> _history = [];
    private readonly List<string> _violations = [];
    private TableTransfers _transfers = null!;
    private StreamMirror _mirror = null!;

    /// <summary>
    /// The tables of the cluster's other clients, or null if it has none. They use the outboxes too, which then need not be
    /// empty.
    /// </summary>
    public IReadOnlyList<string>? OtherTables { get; init; }

    public async Task Fill()
    {
        await (_transfers = new TableTransfers(world, _session)).Create();
        await _session.Until(table => table.Create(StreamView.NewAndOldImages, Local, Global));
        _mirror = new StreamMirror(TableStreamId.Of((await _session.Until(table => table.SetTimeToLive("t")))!));
        await Task.WhenAll(Enumerable.Range(0, StableItems).Select(number =>
            _session.Until(table => table.Put($"{Key($"stable{number % 3}", number)},'x':{{'S':'stable{number % 4}'}}"))));
    }

    public Task Run(Task faults) => Task.WhenAll(
        Repeat(faults, Count), Repeat(faults, Count), Repeat(faults, Count), Repeat(faults, Churn), ChangeIndexes(), Recreate(),
        Repeat(faults, _transfers.Transfer), Repeat(faults, _transfers.Transfer), Repeat(faults, _transfers.Audit),
        Repeat(faults, () => Follow(world.Random.Next(ShardId.Count))));

    /// <summary>Checks the history and the end state, after all faults are healed.</summary>
    public async Task<IEnumerable<string>> Check()
    {
        // This read recovers abandoned locks. The disks show that only after the log's commit, so it precedes the pause.
        var ofTransfers = await _transfers.Check();

        // No item may expire between the scans of the table and of its indexes.
        await _session.Until(one => one.SetTimeToLive(null));
        await world.Delay(TimeSpan.FromSeconds(5));
        var table = (await _session.Until(one => one.Find()))!;
        var items = await _session.Until(one => one.ReadAll(one.ScanOf() with { IsConsistent = true, Limit = 17 }));
        foreach (var key in Enumerable.Range(0, Counters).Select(number => $"counter{number}"))
        {
            var item = items.Find(one => Text(one, "pk") == key);
            _history.Add(new CounterCall(key, world.Now, world.Now, RequestResult.NotDone, Number(item)));
        }
        var counts = await _session.Until(one => one.Service.CountItems(table));
        if (items.Count(item => Text(item, "x")?.StartsWith("stable", StringComparison.Ordinal) == true) != StableItems)
            _violations.Add("an item that was written before the faults is lost");
        if (counts.Table.Items != items.Count) _violations.Add($"{items.Count} items are counted as {counts.Table.Items}");
        foreach (var index in table.Indexes)
        {
            var expected = EntriesOf(index, items);
            var found = Sorted(await _session.Until(one => one.Scan(index)));
            _violations.AddRange(expected.Except(found).Select(entry => $"index {index.Name} lacks {entry}"));
            _violations.AddRange(found.Except(expected).Select(entry => $"index {index.Name} has the extra entry {entry}"));
            if (counts.Of(index).Items != expected.Length) _violations.Add($"index {index.Name} has a wrong count");
        }
        if (!_history.Exists(call => call.Increment == RequestResult.Done)) _violations.Add("no increment was answered");
        for (var shard = 0; shard < ShardId.Count;)
        {
            if (await Follow(shard) == false) shard++;
        }
        if (!Sorted(_mirror.Items).SequenceEqual(Sorted(items))) _violations.Add("the stream does not rebuild the table");
        var others = await Task.WhenAll((OtherTables ?? []).Select(name => _session.Until(one => one.Find(), table: name)));
        return
        [
            .. _violations, .. _mirror.Violations, .. ofTransfers, .. CounterChecker.Check(_history),
            .. Leftovers(table, [.. others.OfType<TableDefinition>().Select(other => other.Id)]),
        ];
    }

    /// <summary>Returns whether a shard had further records; null if it could not be read.</summary>
    private async Task<bool?> Follow(int shard) =>
        await _session.Try(table => _mirror.Read(table.Service, shard, limit: 20)) is (RequestResult.Done, { } page)
            ? _mirror.Apply(shard, page)
            : null;

    private string Draw() => $"{{'S':'v{world.Random.Next(4)}'}}";

    private Task Think(int milliseconds) =>
        world.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(milliseconds)));

    private async Task Repeat(Task faults, Func<Task> operation)
    {
        for (var done = 0; done < MaxOperations && (done < 10 || !faults.IsCompleted); done++)
        {
            await operation();
            await Think(600);
        }
    }

    private async Task Count()
    {
        var key = $"counter{world.Random.Next(Counters)}";
        var sent = world.Now;
        long? seen = null;
        if (world.Random.Chance(0.6))
        {
            var (result, item) = await _session.Try(async table => world.Random.Chance(0.5)
                ? await table.Get(Key(key))
                : (await table.ReadAll(table.QueryOf(key) with { IsConsistent = true })).SingleOrDefault());
            seen = result == RequestResult.Done ? Number(item) : null;
            _history.Add(new CounterCall(key, sent, world.Now, RequestResult.NotDone, seen));
            sent = world.Now;
        }
        var (outcome, reply) = await _session.Try(table => table.Update(
            Key(key), "SET g = :g, l = :l, x = :l, filler = :pad ADD n :one",
            $"':g':{Draw()},':l':{Draw()},':pad':{{'S':'{Padding}'}},':one':{{'N':'1'}}"
            + (seen > 0 ? $",':seen':{{'N':'{seen}'}}" : ""),
            seen switch { null => null, 0 => "attribute_not_exists(n)", _ => "n = :seen" }));
        var shown = reply?.Attributes ?? reply?.Error?.Item;
        var call = new CounterCall(
            key, sent, world.Now, reply?.Error is null ? outcome : RequestResult.NotDone, reply is null ? null : Number(shown));
        _history.Add(call);
        if (reply is null) return;
        if (Text(shown, "filler") != Padding) _violations.Add($"the reply is not whole: {call}");
        if (seen is not null && (reply.Error is null ? call.Value != seen + 1 : call.Value == seen))
            _violations.Add($"the condition on {seen} was misjudged: {call}");
    }

    private Task Churn()
    {
        var key = Key($"stable{world.Random.Next(4)}", -1 - world.Random.Next(4));
        var expiry = world.Random.Chance(0.5) ? $",'t':{{'N':'{World.Epoch.ToUnixTimeSeconds()}'}}" : "";
        return _session.Try(table => world.Random.Chance(0.3)
            ? table.Delete(key)
            : table.Put($"{key},'g':{Draw()},'l':{Draw()},'x':{Draw()}{expiry}"));
    }

    private async Task ChangeIndexes()
    {
        for (var round = 0; round < 2; round++)
        {
            await Think(3000);
            await Change(table => WithoutIndex(table, Late));
            await _session.Until(table => table.Find(), table => table!.FindIndex(Late.Name) is null);
            await Task.WhenAll(Change(table => WithIndex(table, Late)), PutDuringBackfill(round));
            await _session.Until(table => table.Find(), table => table!.FindIndex(Late.Name)!.Status == IndexStatus.Active);
        }
    }

    /// <summary>
    /// Repeats a change until it is done. A stopping node still runs an attempt that the client has abandoned, and may read the
    /// definition only after the next change. Such an attempt leaves the definition as it is, or it would undo that change.
    /// </summary>
    private async Task Change(Func<TableDefinition, TableDefinition> change)
    {
        var isDone = false;
        await _session.Until(requests => requests.Change(table => isDone ? table : change(table)));
        isDone = true;
    }

    /// <summary>The items sort before the stable ones, so behind the cursor. No later write repairs their entries.</summary>
    private Task PutDuringBackfill(int round) => Task.WhenAll(Enumerable.Range(0, 12).Select(async number =>
    {
        await Think(200);
        await _session.Try(table => table.Put($"{Key($"stable{number % 3}", -10 - (12 * round) - number)},'x':{Draw()}"));
    }));

    /// <summary>An acknowledged put must be in the new table, although nodes have cached the definition of the old one.</summary>
    private async Task Recreate()
    {
        for (var round = 0; round < 3; round++)
        {
            var number = round;
            await Think(2000);
            // The name may be in use because a creation of the last round, with an unknown outcome, has arrived late.
            await _session.Until(table => table.Create(Global), table: Scratch);
            var (result, _) = await _session.Try(table => table.Put($"{Key("k", number)},'g':{Draw()},'l':{Draw()}"), Scratch);
            var items = await _session.Until(one => one.ReadAll(one.QueryOf("k") with { IsConsistent = true }), table: Scratch);
            if (items.Exists(item => Text(item, "sk") != $"{number}") || (result == RequestResult.Done && items.Count != 1))
                _violations.Add($"the table of round {number} has [{string.Join(", ", items)}] after a put that was {result}");
            await _session.Until(table => table.Drop(), table: Scratch);
            await _session.Until(table => table.Find(), table => table is null, Scratch);
        }
    }

    private IEnumerable<string> Leftovers(TableDefinition table, ulong[] others)
    {
        foreach (var node in Enumerable.Range(0, cluster.Count).Where(node => cluster.Ring(node) is not null))
        {
            var ring = cluster.Ring(node)!;
            if (!ring.Contains(cluster.Node(node)!.Settings.Id)) continue;
            var keys = new TableRowKeys(new BucketRows(ring.Buckets.Find(TableBucket.Name)!));
            RowRange[] deleted =
            [
                .. OtherTables is null ? [RowKeys.Outbox] : Array.Empty<RowRange>(),
                .. Enumerable.Range(1, (int)table.Id).Select(id => keys.Intents((ulong)id)),
                .. Enumerable.Range(1, (int)table.LastIndexId).Select(id => (uint)id).Where(table.HasDeleted)
                    .Select(id => RowRange.WithPrefix(keys.Index(table.Id, id))),
            ];
            foreach (var partition in ring.Partitions)
            {
                var log = LogCheck.LogOf(cluster.Node(node)!, partition);
                var hasDeletedTable = keys.TablesIn(log, from: table.Id + 1).Except(others).Any();
                if (hasDeletedTable) yield return $"n{node + 1} keeps rows of a deleted table in {partition}";
                foreach (var row in deleted.SelectMany(range => log.Scan(range)).Take(1))
                    yield return $"n{node + 1} keeps an outbox entry, an intent or a row of a deleted index in {partition}: "
                        + Convert.ToHexString(row.Key);
            }
        }
    }
}

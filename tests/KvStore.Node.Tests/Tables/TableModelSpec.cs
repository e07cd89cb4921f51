using System.Globalization;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>
/// Compares a table with a dictionary. Two nodes send random requests, every write is repeated, and deliveries and sweeps happen
/// at random times. Old deliveries arrive again.
/// </summary>
public sealed class TableModelSpec
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 6)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task A_table_and_its_indexes_equal_the_model(int seed) => new Model(seed).Run();

    [Fact]
    [Trait("Run", "Long")]
    public async Task No_further_seed_differs_from_the_model()
    {
        for (var seed = 7; seed <= 400; seed++) await new Model(seed).Run();
    }

    private sealed class Model(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly MemoryTables _cluster = new();
        private readonly Dictionary<string, Dictionary<string, string>> _items = [];
        private readonly List<OutboxDelivery> _delivered = [];
        private TableRequests[] _nodes = [];

        private TableRequests Any => _nodes[_random.Next(2)];

        private List<Item> Items => [.. _items.Keys.Select(key => ItemAt(key)!)];

        public async Task Run()
        {
            _nodes = [_cluster.Open(), _cluster.Open()];
            _cluster.BeforeRepeat = () => { };
            await Any.Create(Local, Global);
            for (var step = 0; step < 500; step++)
            {
                await (_random.Next(100) switch
                {
                    < 45 => Write(),
                    < 60 => Read(),
                    < 93 => RunBackground(),
                    < 98 => ChangeSchema(),
                    _ => _random.Next(4) == 0 ? Recreate() : Compare(),
                });
            }
            await Compare();
            await Any.Drop();
            _cluster.Settle(seconds: 3600);
            _cluster.Settle(seconds: 3600);
            Assert.Equal(1, _cluster.CountRows(RowKeys.Buckets));
            Assert.All(_cluster.Partitions, partition => Assert.Equal(0, partition.Agenda.DueAt));
        }

        private Item? ItemAt(string key) => _items.TryGetValue(key, out var attributes)
            ? ItemOf(string.Join(',', attributes.Select(one => $"'{one.Key}':{one.Value}").Prepend(key)))
            : null;

        private string DrawKey() => Key($"p{_random.Next(5)}", _random.Next(-6, 10));

        private (string Name, string Value) DrawAttribute() => _random.Next(5) switch
        {
            0 => ("n", $"{{'N':'{_random.Next(3)}'}}"),
            1 => ("t", $"{{'N':'{_cluster.Seconds + _random.Next(-100, 400)}'}}"),
            var kind => ("  glx"[kind].ToString(), $"{{'S':'v{_random.Next(4)}'}}"),
        };

        private async Task Write()
        {
            var key = DrawKey();
            var (name, value) = DrawAttribute();
            switch (_random.Next(6))
            {
                case 0:
                    await Any.Delete(key);
                    _items.Remove(key);
                    return;
                case 1 or 2:
                    _items[key] = Enumerable.Range(0, 6).Select(_ => DrawAttribute()).DistinctBy(one => one.Name).ToDictionary();
                    await Any.Put(string.Join(',', _items[key].Select(one => $"'{one.Key}':{one.Value}").Prepend(key)));
                    return;
                case 3:
                    var failure = (await Any.Update(key, $"REMOVE {name}", condition: "attribute_exists(pk)")).Error;
                    Assert.Equal(_items.ContainsKey(key) ? null : ErrorType.ConditionalCheckFailed, failure?.Type);
                    _items.GetValueOrDefault(key)?.Remove(name);
                    return;
                default:
                    _items.TryAdd(key, []);
                    _items[key][name] = value;
                    var updated = (await Any.Update(key, $"SET {name} = :v", $"':v':{value}")).Attributes!;
                    Assert.Equal(Show(ItemAt(key)!), Show(updated));
                    return;
            }
        }

        private async Task Read()
        {
            var key = DrawKey();
            var partition = $"p{_random.Next(5)}";
            var limit = 1 + _random.Next(20);
            Assert.Equal(ItemAt(key)?.Attributes, (await Any.Get(key))?.Attributes);
            var collection = Items.Where(item => Text(item, "pk") == partition).OrderBy(item => NumberOf(item, "sk")).ToList();
            var isDescending = _random.Next(2) == 0;
            if (isDescending) collection.Reverse();
            var query = Any.QueryOf(partition) with { Limit = limit, IsDescending = isDescending };
            Assert.Equal(collection.Select(Show), (await Any.ReadAll(query)).Select(Show));
            var fetched = await Any.ReadAll(query with { IndexName = Local.Name, Select = "ALL_ATTRIBUTES" });
            Assert.Equal(Sorted(collection.Where(item => Text(item, "l") is not null)), Sorted(fetched));
            var segments = 1 + _random.Next(3);
            var scanned = new List<Item>();
            for (var segment = 0; segment < segments; segment++)
            {
                var pages = await Any.ReadPages(Any.ScanOf() with { Limit = limit, Segment = segment, TotalSegments = segments });
                Assert.All(pages[..^1], page => Assert.Equal(limit, page.Count));
                scanned.AddRange(pages.SelectMany(page => page.Items));
            }
            Assert.Equal(Sorted(Items), Sorted(scanned));
        }

        private async Task RunBackground()
        {
            _cluster.Now += TimeSpan.FromMilliseconds(_random.Next(3000));
            if (_cluster.WithOutbox is [_, ..] sources)
                _delivered.AddRange(_cluster.Deliver(sources[_random.Next(sources.Count)]));
            if (_delivered.Count > 0 && _delivered[_random.Next(_delivered.Count)] is var late)
                _cluster.Run(late.Destination, late);
            if (_cluster.WithDueSweep is [_, ..] due) _cluster.Sweep(due[_random.Next(due.Count)]);
            await ForgetExpired();
        }

        private async Task ChangeSchema()
        {
            var table = (await Any.Find())!;
            var index = _random.Next(2) == 0 ? Global : Late;
            if (_random.Next(3) == 0) await Any.SetTimeToLive(table.TimeToLiveAttribute is null ? "t" : null);
            else await (table.FindIndex(index.Name) is null ? Any.AddIndex(index) : Any.DropIndex(index));
        }

        private async Task Recreate()
        {
            await Any.Drop();
            for (var source = 0; await Any.Find() is not null; source++)
                _cluster.Deliver(new(source % _cluster.PartitionCount), source % _cluster.PartitionCount == 0 ? null : new(0));
            await Any.Create(Local, Global);
            _items.Clear();
        }

        private async Task ForgetExpired()
        {
            foreach (var key in _items.Where(one => one.Value.ContainsKey("t")).Select(one => one.Key).ToList())
            {
                if (NumberOf(ItemAt(key)!, "t") < _cluster.Seconds && await Any.Get(key) is null) _items.Remove(key);
            }
        }

        private async Task Compare()
        {
            var began = _cluster.Seconds;
            _cluster.Settle(seconds: 130);
            await ForgetExpired();
            var table = (await Any.Find())!;
            var items = Items;
            var counts = await Any.Service.CountItems(table);
            Assert.Equal(Sorted(items), Sorted(await Any.Scan()));
            Assert.Equal((items.Count, items.Sum(item => item.Size)), counts.Table);
            if (table.TimeToLiveAttribute is not null) Assert.DoesNotContain(items, item => NumberOf(item, "t") < began);
            foreach (var index in table.Indexes)
            {
                Assert.Equal(IndexStatus.Active, index.Status);
                var entries = await Any.Scan(index);
                Assert.Equal(EntriesOf(index, items), Sorted(entries));
                Assert.Equal((entries.Count, entries.Sum(entry => entry.Size)), counts.Of(index));
            }
            foreach (var deleted in Enumerable.Range(1, (int)table.LastIndexId).Select(id => (uint)id).Where(table.HasDeleted))
                Assert.Equal(0, _cluster.CountRows(RowRange.WithPrefix(MemoryTables.Keys.Index(table.Id, deleted))));
        }

        private static long? NumberOf(Item item, string name) =>
            Text(item, name) is { } text ? long.Parse(text, CultureInfo.InvariantCulture) : null;
    }
}

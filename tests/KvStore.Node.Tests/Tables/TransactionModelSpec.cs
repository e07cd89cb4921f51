using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Streams;
using KvStore.Node.Tables;
using KvStore.PlantedBugs;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>
/// Runs transfers and reads between the calls of other ones, while calls fail, coordinators die, partitions get no deliveries and
/// recovery runs. Every read must see the sum 0, each token must apply once, and the stream must rebuild the table.
/// </summary>
public sealed class TransactionModelSpec
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 6)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Transfers_keep_their_sum_and_apply_once(int seed) => new Model(seed).Run();

    [Fact]
    [Trait("Run", "Long")]
    public async Task No_further_seed_breaks_a_transfer()
    {
        for (var seed = 7; seed <= 1000; seed++) await new Model(seed).Run();
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("CommitAfterAbort")]
    [InlineData("LocksNeverRecovered")]
    public void A_planted_bug_is_caught(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        // The model completes synchronously, and a failed assertion faults its task.
        Assert.Contains(
            Enumerable.Range(1, 100), seed => new Model(seed).Run().Exception?.InnerException is Xunit.Sdk.XunitException);
    }

    private sealed class Model(int seed)
    {
        private static readonly string[] Accounts = [.. Enumerable.Range(0, 8).Select(number => Key($"p{number / 2}", number))];

        private readonly Random _random = new(seed);
        private readonly MemoryTables _cluster = new() { BeforeRepeat = () => { } };
        private readonly List<(string Token, int From, int To, int Amount)> _transfers = [];
        private TableRequests _table = null!;
        private int _depth, _reads;

        public async Task Run()
        {
            _table = _cluster.Open();
            var definition = await _table.Create(StreamView.NewAndOldImages);
            _cluster.BeforeCall = _ => Interfere();
            // The tokens are valid for ten minutes.
            for (var step = 0; step < 200 && _cluster.Now < TimeSpan.FromMinutes(8); step++) await Request();
            _cluster.BeforeCall = null;
            _cluster.Unreachable.Clear();
            _cluster.Settle(seconds: 70);
            Assert.NotEqual(0, _reads);
            Assert.Equal(0, _cluster.CountRows(MemoryTables.Keys.Intents(definition.Id)));
            var expected = new long[Accounts.Length];
            foreach (var (number, (_, from, to, amount)) in _transfers.Index())
            {
                await Send(number);
                expected[from] -= amount;
                expected[to] += amount;
            }
            Assert.Equal(expected, await _table.Numbers(Accounts));

            _cluster.Settle();
            var mirror = new StreamMirror(TableStreamId.Of(definition));
            for (var shard = 0; shard < ShardId.Count;)
            {
                if (!mirror.Apply(shard, await mirror.Read(_table.Service, shard, limit: 7))) shard++;
            }
            Assert.Empty(mirror.Violations);
            Assert.Equal(Sorted(await _table.Scan()), Sorted(mirror.Items));
        }

        private void Interfere()
        {
            switch (_random.Next(100))
            {
                case < 15 when _depth < 3:
                    Request().GetAwaiter().GetResult();
                    break;
                case 20 or 21:
                    throw TableFailures.TimedOut();
                case 22 or 23:
                    throw new IOException("killed");
                case 24:
                    _cluster.Unreachable.Add(new(_random.Next(_cluster.PartitionCount)));
                    break;
                case 25 or 26 or 27:
                    _cluster.Unreachable.Clear();
                    break;
                case 28 or 29:
                    _cluster.Settle(seconds: 6);
                    break;
            }
        }

        private async Task Request()
        {
            _depth++;
            try
            {
                if (_random.Next(3) == 0)
                {
                    Assert.Equal(0, (await _table.Numbers(Accounts)).Sum());
                    _reads++;
                    return;
                }
                var from = _random.Next(Accounts.Length);
                var distance = _random.Next(1, Accounts.Length);
                if (_transfers.Count == 0 || _random.Next(3) > 0)
                    _transfers.Add(($"t{_transfers.Count}", from, (from + distance) % Accounts.Length, _random.Next(1, 1000)));
                await Send(Math.Max(0, _transfers.Count - 1 - _random.Next(2)));
            }
            catch (Exception failure) when (failure is IOException or TableException
            {
                Error.Type: ErrorType.TransactionCanceled or ErrorType.TransactionInProgress or ErrorType.Throttling
                    or ErrorType.InternalServerError,
            })
            {
                // The transfer is repeated at the end.
            }
            finally
            {
                _depth--;
            }
        }

        private async Task Send(int number)
        {
            var (token, from, to, amount) = _transfers[number];
            await _table.Transact(token, _table.Add(Accounts[from], -amount), _table.Add(Accounts[to], amount));
        }
    }
}

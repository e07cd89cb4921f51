using StackExchange.Redis;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>Tests StackExchange.Redis, the most common .NET client, which probes the server and adapts to its replies.</summary>
public sealed class StackExchangeRedisSpec(RespNode node) : IClassFixture<RespNode>, IAsyncLifetime
{
    private ConnectionMultiplexer _redis = null!;

    public async Task InitializeAsync()
    {
        var options =
            new ConfigurationOptions { AllowAdmin = true, AsyncTimeout = 60_000, SyncTimeout = 60_000, ConnectTimeout = 60_000 };
        options.EndPoints.Add(node.Port);
        _redis = await ConnectionMultiplexer.ConnectAsync(options);
    }

    public async Task DisposeAsync() => await _redis.DisposeAsync();

    [Fact]
    public async Task The_client_finds_a_server_that_takes_writes_and_has_sixteen_databases()
    {
        var server = _redis.GetServers().Single();
        Assert.Equal((ServerType.Standalone, false, 16), (server.ServerType, server.IsReplica, server.DatabaseCount));
        await Assert.ThrowsAsync<RedisCommandException>(() => _redis.GetDatabase(16).StringSetAsync("key", "of no database"));
        var transaction = _redis.GetDatabase(1).CreateTransaction();
        _ = transaction.ScriptEvaluateAsync("redis.call('set', KEYS[1], 1)", ["apart"]);
        var counted = transaction.StringIncrementAsync("apart");
        Assert.Equal(
            (true, 2, false),
            (await transaction.ExecuteAsync(), await counted, await _redis.GetDatabase(0).KeyExistsAsync("apart")));
        Assert.All(await server.SlowlogGetAsync(), entry => Assert.NotEmpty(entry.Arguments));
    }

    [Fact]
    public async Task The_client_writes_in_batches_sets_expiries_and_lists_keys()
    {
        var keys = _redis.GetDatabase();
        var batch = keys.CreateBatch();
        var written = Enumerable.Range(0, 50).Select(i => batch.StringSetAsync($"batch:{i}", i)).ToList();
        batch.Execute();
        Assert.All(await Task.WhenAll(written), Assert.True);
        Assert.Equal(50, _redis.GetServers().Single().Keys(pattern: "batch:*", pageSize: 7).Distinct().Count());

        Assert.True(await keys.StringSetAsync("lease", "mine", TimeSpan.FromDays(1), When.NotExists));
        Assert.False(await keys.StringSetAsync("lease", "yours", TimeSpan.FromDays(1), When.NotExists));
        var lease = await keys.StringGetWithExpiryAsync("lease");
        Assert.Equal(("mine", true), ((string?)lease.Value, lease.Expiry > TimeSpan.FromHours(23)));
        Assert.True(await keys.KeyExpireAsync("lease", default(TimeSpan?)));
        Assert.Null(await keys.KeyTimeToLiveAsync("lease"));
    }

    [Fact]
    public async Task An_unsupported_command_fails_with_the_reason_and_the_connection_stays_usable()
    {
        var keys = _redis.GetDatabase();
        var refusal = await Assert.ThrowsAsync<RedisServerException>(() => keys.ExecuteAsync("SWAPDB", 0, 1));
        Assert.Matches("is not offered: .* Nothing was done.", refusal.Message);
        Assert.Equal(0, (int)await keys.ScriptEvaluateAsync("return redis.call('exists', KEYS[1])", ["cache"]));
    }

    [Fact]
    public async Task Only_the_holder_of_a_lock_extends_and_releases_it()
    {
        var keys = _redis.GetDatabase();
        var day = TimeSpan.FromDays(1);
        Assert.Equal(
            (true, false), (await keys.LockTakeAsync("door", "mine", day), await keys.LockTakeAsync("door", "yours", day)));
        Assert.Equal(
            (false, true), (await keys.LockExtendAsync("door", "yours", day), await keys.LockExtendAsync("door", "mine", day)));
        Assert.Equal((false, true), (await keys.LockReleaseAsync("door", "yours"), await keys.LockReleaseAsync("door", "mine")));
        Assert.False(await keys.KeyExistsAsync("door"));
    }
}

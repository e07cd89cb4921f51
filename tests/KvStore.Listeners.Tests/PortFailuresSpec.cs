using System.Diagnostics.Metrics;
using System.Net;
using KvStore.Core;
using KvStore.Node;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Redis.Server;
using KvStore.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Listeners.Tests;

/// <summary>Plants bugs in the ports of a node, through the observer of its writes, its timers and its work queue.</summary>
public sealed class PortFailuresSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone)), IAsyncLifetime
{
    private const string Logged = "A bug in KvStore has failed";

    private KvNode _node = null!;
    private WebApplication _ports = null!;

    private KeyValueGateway Gateway => _ports.Services.GetRequiredService<KeySpaces>().Gateway;

    private KeyValueGateway RedisGateway => _ports.Services.GetRequiredService<RespListener>().Spaces.Gateway;

    public async Task InitializeAsync()
    {
        _node = await TestNodes.Start(Sys);
        _ports = await TestListeners.Open(_node);
    }

    public async Task DisposeAsync() => await _ports.DisposeAsync();

    [Fact]
    public async Task A_bug_in_a_Redis_command_closes_only_its_connection_and_is_logged_and_counted()
    {
        using var counted = new FailureCount("resp");
        using var other = await Connect();
        using var failing = await Connect();
        RedisGateway.WriteObserver = (_, _) => throw new InvalidOperationException("planted");

        await EventFilter.Error(contains: Logged)
            .ExpectOneAsync(() => Assert.ThrowsAnyAsync<IOException>(() => failing.Ask("INCR", "n")));

        RedisGateway.WriteObserver = null;
        Assert.Equal(1, counted.Value);
        await AwaitAssertAsync(() => Assert.Equal(1, _ports.Services.GetRequiredService<RespConnections>().Count));
        await AwaitAssertAsync(() => Assert.Equal(0, _node.RequestMemory.Held));
        await other.Ask("INCR", "n");
        Assert.False(_node.Stopped.IsCompleted);
    }

    [Fact]
    public async Task A_bug_in_an_HTTP_request_is_answered_as_unknown_and_closes_its_connection()
    {
        using var counted = new FailureCount("http");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{TestListeners.PortOf(_ports, 1)}") };
        using var body = new StringContent("v");
        var key = new Uri("/v1/keys/k", UriKind.Relative);
        Gateway.WriteObserver = (_, _) => throw new InvalidOperationException("planted");

        using var failed = await http.PutAsync(key, body);

        Assert.Equal((HttpStatusCode.InternalServerError, true), (failed.StatusCode, failed.Headers.ConnectionClose));
        Assert.Contains("\"outcome\":\"unknown\"", await failed.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(1, counted.Value);
        Gateway.WriteObserver = null;
        using var repeated = await http.PutAsync(key, body);
        Assert.True(repeated.IsSuccessStatusCode);
    }

    [Theory]
    [InlineData("timer")]
    [InlineData("posted work")]
    public async Task A_bug_in_a_callback_is_logged_and_the_node_goes_on(string callback)
    {
        using var client = await Connect();

        await EventFilter.Error(contains: Logged).ExpectOneAsync(() => Plant(callback, new InvalidOperationException("planted")));

        await client.Ask("INCR", "n");
        Assert.False(_node.Stopped.IsCompleted);
    }

    [Theory]
    [InlineData("timer")]
    [InlineData("posted work")]
    [InlineData("command")]
    public async Task A_violated_invariant_stops_the_node(string callback)
    {
        await Plant(callback, new InvariantViolationException("planted"));

        Assert.StartsWith("A bug in KvStore: this node stops", await Stopped(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_sync_stops_the_node()
    {
        await Plant("posted work", new StoreFailedException("the commit log could not be synced", new IOException()));

        Assert.StartsWith("The disk has failed a write", await Stopped(), StringComparison.Ordinal);
    }

    private Task<string> Stopped() => _node.Stopped.WaitAsync(HangGuard.Timeout);

    private Task<RespClient> Connect() => RespClient.Connect(TestListeners.PortOf(_ports, 0));

    private async Task Plant(string callback, Exception bug)
    {
        var work = new Throwing(bug);
        if (callback == "posted work") Gateway.Queue.Post(work);
        else if (callback == "timer")
        {
            await using var timer = Gateway.Time.CreateTimer(_ => work.Execute());
            timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            await work.HasRun.Task;
        }
        else
        {
            using var client = await Connect();
            RedisGateway.WriteObserver = (_, _) => work.Execute();
            await Assert.ThrowsAnyAsync<IOException>(() => client.Ask("INCR", "n"));
        }
    }

    private sealed class Throwing(Exception bug) : IThreadPoolWorkItem
    {
        public TaskCompletionSource HasRun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Execute()
        {
            HasRun.TrySetResult();
            throw bug;
        }
    }

    /// <summary>Counts the failures of one port in this process.</summary>
    private sealed class FailureCount : IDisposable
    {
        private readonly MeterListener _listener = new();
        private long _value;

        public FailureCount(string port)
        {
            _listener.InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Name == "kv.port.failures") listener.EnableMeasurementEvents(instrument);
            };
            _listener.SetMeasurementEventCallback<long>((_, count, tags, _) =>
            {
                if (port.Equals(tags[0].Value)) Interlocked.Add(ref _value, count);
            });
            _listener.Start();
        }

        public long Value => Interlocked.Read(ref _value);

        public void Dispose() => _listener.Dispose();
    }
}

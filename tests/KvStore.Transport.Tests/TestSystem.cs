using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using KvStore.Transport.Loop;

namespace KvStore.Transport.Tests;

/// <summary>An actor system on one of the transports, with an echo actor and an actor that checks the order of numbers.</summary>
internal sealed class TestSystem : IAsyncDisposable
{
    /// <summary>The timeout for expected events. No test waits for time to pass.</summary>
    public static readonly TimeSpan Timeout = HangGuard.Timeout;

    /// <summary>Settings with which a pause of the machine does not cut the flush of a closing connection short.</summary>
    public const string PatientFlush = "akka.remote { flush-wait-on-shutdown = 30s, shutdown-timeout = 40s }";

    private readonly EventLoop? _loop;
    private readonly ConcurrentQueue<string> _log = new();
    private readonly List<(string Part, TaskCompletionSource<string> Logged)> _awaited = [];

    public TestSystem(Kind kind = Kind.Ours, int port = 0, string settings = "")
    {
        var transport = kind == Kind.DotNetty ? "" : "transport-class = \"KvStore.Transport.SocketTransport, KvStore.Transport\"";
        var config = ConfigurationFactory.ParseString(settings).WithFallback(ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = INFO, stdout-loglevel = OFF, log-dead-letters = off, loggers = []
              actor.provider = remote
              actor.default-dispatcher.executor = "{{EventLoopSetup.Executor}}"
              coordinated-shutdown { run-by-clr-shutdown-hook = off, exit-clr = off }
              remote.retry-gate-closed-for = 100ms
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}}, {{transport}} }
            }
            """));
        _loop = kind == Kind.Ours && EventLoop.IsSupported ? new EventLoop(threads: 2) : null;
        var setup = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config));
        try
        {
            System = ActorSystem.Create("test", _loop is null ? setup : setup.And(new EventLoopSetup(_loop)));
        }
        catch
        {
            _loop?.Dispose();
            throw;
        }
        System.EventStream.Subscribe(System.ActorOf(Props.Create(() => new LogReader(this))), typeof(LogEvent));
        NodeLog.Current.Follow(System);
        Echo = System.ActorOf(Props.Create(() => new EchoActor()), "echo");
        Order = System.ActorOf(Props.Create(() => new OrderActor()), "order");
    }

    public ActorSystem System { get; }

    public IActorRef Echo { get; }

    public IActorRef Order { get; }

    public Address Address => ((ExtendedActorSystem)System).Provider.DefaultAddress;

    public int Port => Address.Port!.Value;

    public string Log => string.Join('\n', _log);

    public async ValueTask DisposeAsync()
    {
        await System.Terminate().WaitAsync(Timeout);
        _loop?.Dispose();
    }

    /// <summary>
    /// Retries until the other system replies, because a message sent on a connection that has just closed is lost.
    /// </summary>
    public async Task Reaches(TestSystem other)
    {
        for (var left = 60; ; left--)
        {
            try
            {
                await Asks(other, TimeSpan.FromSeconds(1));
                return;
            }
            catch (AskTimeoutException) when (left > 0)
            {
            }
        }
    }

    /// <exception cref="AskTimeoutException">No answer came in that time.</exception>
    public async Task Asks(TestSystem other, TimeSpan within) =>
        Assert.Equal("hello", await At(other, "echo").Ask<string>("hello", within));

    public ActorSelection At(TestSystem other, string name) => System.ActorSelection($"{other.Address}/user/{name}");

    /// <summary>Returns the first line of this system's log that contains the text, waiting for it if necessary.</summary>
    public Task<string> Says(string part)
    {
        lock (_awaited)
        {
            if (_log.FirstOrDefault(line => line.Contains(part, StringComparison.Ordinal)) is { } line)
                return Task.FromResult(line);
            var logged = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            _awaited.Add((part, logged));
            return logged.Task.WaitAsync(Timeout);
        }
    }

    /// <summary>
    /// Like <see cref="Says"/>, while repeatedly sending to the other system, because a send on a connection that has just closed
    /// opens no new one.
    /// </summary>
    public async Task<string> SaysWhenCalling(TestSystem other, string part)
    {
        var logged = Says(part);
        while (!logged.IsCompleted)
            await Assert.ThrowsAsync<AskTimeoutException>(() => Asks(other, TimeSpan.FromMilliseconds(200)));
        return await logged;
    }

    private void Hear(string line)
    {
        lock (_awaited)
        {
            _log.Enqueue($"{DateTime.UtcNow:ss.fff} {line}");
            foreach (var (_, logged) in _awaited.Where(one => line.Contains(one.Part, StringComparison.Ordinal)))
                logged.TrySetResult(line);
        }
    }

    private sealed class LogReader(TestSystem owner) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is LogEvent line) owner.Hear($"{line.LogLevel()} {line.LogSource}: {line.Message}");
        }
    }

    private sealed class EchoActor : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message);
    }

    /// <summary>
    /// Checks that the numbers in the first bytes of messages are consecutive. A request for a number is answered when that
    /// number has arrived, or when one arrives out of order.
    /// </summary>
    private sealed class OrderActor : UntypedActor
    {
        private readonly Dictionary<int, IActorRef> _asked = [];
        private int _next;

        protected override void OnReceive(object message)
        {
            if (message is int number) _asked[number] = Sender;
            else if (message is byte[] numbered && BitConverter.ToInt32(numbered) is var got)
            {
                if (got == _next) _next++;
                else foreach (var requester in _asked.Values) requester.Tell($"{got} came in the place of {_next}");
            }
            if (_asked.Remove(_next - 1, out var who)) who.Tell("in order");
        }
    }
}

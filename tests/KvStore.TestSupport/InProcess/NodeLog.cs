using Akka.Actor;
using Akka.Event;

namespace KvStore.TestSupport.InProcess;

/// <summary>
/// The last lines that the nodes of one test collection have logged. <see cref="NodeLogFramework"/> adds them to the output of
/// each test that fails. Thread-safe.
/// </summary>
internal sealed class NodeLog
{
    public const int MaxLines = 500;

    private static readonly AsyncLocal<NodeLog> OfCollection = new();

    private readonly Queue<string> _lines = [];
    private string? _heading;

    /// <summary>The log of the calling test and its fixtures.</summary>
    public static NodeLog Current => OfCollection.Value ?? Begin();

    /// <summary>Starts a log for the calling async method and everything that it calls.</summary>
    public static NodeLog Begin() => OfCollection.Value = new NodeLog();

    /// <summary>Puts the test's name above its lines, if it logs any.</summary>
    public void BeginTest(string name) => Volatile.Write(ref _heading, $"--- {name}");

    public void Add(string line)
    {
        lock (_lines)
        {
            if (Interlocked.Exchange(ref _heading, null) is { } heading) _lines.Enqueue(heading);
            _lines.Enqueue(line);
            while (_lines.Count > MaxLines) _lines.Dequeue();
        }
    }

    /// <summary>Records all that the system logs from now on.</summary>
    public void Follow(ActorSystem system) =>
        system.EventStream.Subscribe(new Subscriber(this, ((ExtendedActorSystem)system).Provider), typeof(LogEvent));

    public override string ToString()
    {
        lock (_lines) return string.Join('\n', _lines);
    }

    /// <summary>Has no mailbox, so that it also records the last lines of a system that terminates.</summary>
    private sealed class Subscriber(NodeLog log, IActorRefProvider provider) : MinimalActorRef
    {
        public override ActorPath Path { get; } = provider.TempPath();

        public override IActorRefProvider Provider => provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is not Debug) log.Add($"{provider.DefaultAddress} {message}");
        }
    }
}

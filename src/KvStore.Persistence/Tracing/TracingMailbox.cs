using System.Diagnostics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using KvStore.Client.Diagnostics;

namespace KvStore.Persistence.Tracing;

/// <summary>
/// The mailbox of the journal and the snapshot store. Akka.NET does not pass <see cref="Activity.Current"/> from one actor to the
/// next, and only a mailbox runs on the sender's thread, so this one records the sender's trace for each message. Thread-safe.
/// </summary>
internal sealed class TracingMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedMessageQueue>
{
    /// <summary>Kept beside the messages, so that the plugins and dead letters get them unchanged.</summary>
    private static readonly ConditionalWeakTable<object, ActivityContext[]> Traces = [];

    /// <summary>Until the result is disposed, new requests are spans in the trace of the message's sender.</summary>
    public static IDisposable? EnterTraceOf(object message)
    {
        if (!Traces.TryGetValue(message, out var trace)) return null;
        CallerTraces.Current = trace;
        return new TraceScope();
    }

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new TracingQueue();

    /// <summary>The actor's thread goes on to the next message, which has another sender.</summary>
    private sealed class TraceScope : IDisposable
    {
        public void Dispose() => CallerTraces.Current = [];
    }

    private sealed class TracingQueue : IMessageQueue, IUnboundedMessageQueueSemantics
    {
        private readonly UnboundedMessageQueue _messages = new();

        public bool HasMessages => _messages.HasMessages;

        public int Count => _messages.Count;

        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            if (Activity.Current is { } sender) Traces.AddOrUpdate(envelope.Message, [sender.Context]);
            _messages.Enqueue(receiver, envelope);
        }

        public bool TryDequeue(out Envelope envelope) => _messages.TryDequeue(out envelope);

        public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _messages.CleanUp(owner, deadletters);
    }
}

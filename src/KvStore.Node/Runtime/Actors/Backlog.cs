using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>The messages that wait for one partition, in the order of their arrival. Not thread-safe.</summary>
internal sealed class Backlog
{
    private readonly Queue<Delivery> _waiting = new();

    public int Count => _waiting.Count;

    /// <summary>The oldest message. There must be one.</summary>
    public object Next => _waiting.Peek().Message;

    public int CountOf<TMessage>() => _waiting.Count(static waiting => waiting.Message is TMessage);

    public void Add(object message, Requester from) => _waiting.Enqueue(new Delivery(message, from));

    public Delivery Take() => _waiting.Dequeue();

    /// <summary>Passes on each message once. One that the handler adds again waits for the next release.</summary>
    public void Release(Action<object, Requester> handle)
    {
        for (var left = Count; left > 0; left--)
        {
            var (message, from) = Take();
            handle(message, from);
        }
    }

    public void Clear() => _waiting.Clear();
}

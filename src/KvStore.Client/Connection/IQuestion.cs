using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>A message from the application to the client's actor, which answers it once. Thread-safe.</summary>
internal interface IQuestion : ILocalMessage
{
    /// <summary>A call, or a request for the ring.</summary>
    object Subject { get; }

    void Answer(object result);

    void Fail(Exception cause);
}

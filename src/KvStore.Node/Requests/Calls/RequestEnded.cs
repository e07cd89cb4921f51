using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>Sent by a child of the coordinator when it stops, to release its slot.</summary>
internal sealed class RequestEnded : ILocalMessage
{
    public static readonly RequestEnded Instance = new();
}

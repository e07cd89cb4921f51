namespace KvStore.Listeners.Resp;

/// <summary>
/// Thrown for invalid RESP, with Redis's wording. The connection is then closed, because the rest of the stream cannot be parsed.
/// </summary>
internal sealed class RespProtocolException(string message) : Exception(message);

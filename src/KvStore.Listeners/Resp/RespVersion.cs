namespace KvStore.Listeners.Resp;

/// <summary>The protocol version that a connection has negotiated with HELLO. The default is RESP2.</summary>
internal enum RespVersion
{
    Resp2 = 2,
    Resp3 = 3,
}

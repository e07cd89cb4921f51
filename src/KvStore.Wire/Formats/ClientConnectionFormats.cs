namespace KvStore.Wire.Formats;

/// <summary>Pings, deadlines and logins on a client's connection: numbers 130 to 136.</summary>
internal static class ClientConnectionFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ClientConnectionProtocol.Ping>(
            130,
            static (writer, message) => writer.Duration(message.SentAt),
            static (ref WireReader reader) => new(reader.Duration())),
        new MessageFormat<ClientConnectionProtocol.Pong>(
            131,
            static (writer, message) =>
            {
                writer.Duration(message.SentAt);
                writer.Duration(message.NodeTime);
                writer.Storage(message.Storage);
            },
            static (ref WireReader reader) => new(
                reader.Duration(), reader.Duration(), reader.Storage())),
        new MessageFormat<ClientConnectionProtocol.Timed>(
            132,
            static (writer, message) =>
            {
                writer.Duration(message.StartBy);
                writer.Bytes(message.Request.Span);
            },
            static (ref WireReader reader) => new(reader.Duration(), reader.Bytes(WireLimits.MaxMessage))),
        new MessageFormat<ClientConnectionProtocol.Expired>(
            133,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Duration(message.NodeTime);
            },
            static (ref WireReader reader) => new(reader.Request(), reader.Duration())),
        new MessageFormat<ClientConnectionProtocol.Login>(
            ClientConnectionProtocol.Login.Number,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Text(message.User);
                writer.Text(message.Password);
            },
            static (ref WireReader reader) => new(reader.Request(), reader.Text(), reader.Text())),
        new MessageFormat<ClientConnectionProtocol.LoggedIn>(
            135,
            static (writer, message) => writer.Text(message.Account),
            static (ref WireReader reader) => new(reader.Text())),
        new MessageFormat<ClientConnectionProtocol.LoginRefused>(
            136,
            static (writer, message) =>
            {
                writer.Flag(message.IsTemporary);
                writer.Text(message.Reason);
            },
            static (ref WireReader reader) => new(reader.Flag(), reader.Text())),
        new MessageFormat<ClientConnectionProtocol.ServedBy>(
            185,
            static (writer, message) => writer.Node(message.Node),
            static (ref WireReader reader) => new(reader.Node())),
    ];
}

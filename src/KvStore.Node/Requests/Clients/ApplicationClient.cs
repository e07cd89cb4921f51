using System.Text.Json;
using Akka.Actor;
using KvStore.Node.Accounts;
using KvStore.Transport.Applications;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// The <c>ClusterClient</c> of one application. It decodes strings, string arrays and wire messages without Akka.NET's
/// serializers, so no type name in a message has an effect. Owned by the connection's reader.
/// <para>Each request logs in by itself, because a <c>ClusterClient</c> changes connections without notice. The connection closes
/// when its latest login is revoked.</para>
/// </summary>
internal sealed class ApplicationClient(DirectConnection connection, ClientLogins admission, ClusterClientService service)
{
    private readonly ClientOrigin _origin = ClientOrigin.Of(connection.Channel);
    private CancellationTokenRegistration _revocation;
    private Login? _login;

    /// <summary>Serves the application until either side closes the connection.</summary>
    public async Task Run(ActorSystem system)
    {
        OnLogin((await admission.LogIn(_origin)).Result.Login);
        var path = service.Address.Path.ToStringWithoutAddress();
        await new ApplicationAssociation(connection, (ExtendedActorSystem)system, path, Serve).Run();
        await _revocation.DisposeAsync();
    }

    /// <summary>Returns no words for anything else, which is answered with the usage.</summary>
    private static object Decode(SerializedMessage message)
    {
        try
        {
            return message.Serializer switch
            {
                KvSerializer.Id => WireCodec.Decode(message.Manifest, message.Content.Memory),
                SerializedMessage.Primitives => message.Content.ToStringUtf8(),
                SerializedMessage.Json => WordsOf(message.Content.Memory),
                _ => Array.Empty<string>(),
            };
        }
        catch (Exception problem) when (problem is WireFormatException or JsonException or InvalidOperationException)
        {
            return Array.Empty<string>();
        }
    }

    /// <summary>Akka.NET writes an array as <c>{"$type": ..., "$values": [...]}</c>.</summary>
    private static string?[] WordsOf(ReadOnlyMemory<byte> json)
    {
        const int MaxWords = 8;
        var reader = new Utf8JsonReader(json.Span);
        var words = new List<string?>();
        while (reader.Read() && reader.TokenType != JsonTokenType.StartArray)
        {
            if (reader is { TokenType: JsonTokenType.PropertyName } && !reader.ValueSpan.StartsWith("$"u8)) return [];
        }
        while (words.Count < MaxWords && reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            words.Add(reader.GetString());
        return [.. words];
    }

    private async Task Serve(SerializedMessage message, Action<object> reply) =>
        OnLogin(await service.Serve(_origin, Decode(message), new Channel(reply)));

    private void OnLogin(Login? login)
    {
        if (login is null || login == _login) return;
        connection.OnLoggedIn();
        _revocation.Dispose();
        _login = login;
        _revocation = login.Revoked.Register(connection.Cut);
    }

    private sealed class Channel(Action<object> send) : IClientChannel
    {
        public bool Deliver(object reply)
        {
            send(reply);
            return true;
        }
    }
}

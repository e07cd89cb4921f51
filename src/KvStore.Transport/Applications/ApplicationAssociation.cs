using System.Buffers;
using Akka.Actor;
using Akka.Remote;
using Akka.Serialization;
using Google.Protobuf;
using KvStore.Transport.Connections;
using static KvStore.Transport.Applications.SerializedMessage;
using static KvStore.Transport.ProtobufFields;

namespace KvStore.Transport.Applications;

/// <summary>
/// Answers the <c>ClusterClient</c> of an application in place of Akka.Remote and the receptionist, which trust their peers.
/// <para>Owner: the handler of the connection. Replies may be sent from any thread.</para>
/// <para>Invariants:
/// 1. Akka.NET deserializes nothing that the application sends, and never learns its address. The application therefore cannot
///    reach or watch an actor, pose as a member, or cause a connection or a quarantine.
/// 2. A reply is written only to this connection, whatever sender the request names.
/// 3. The only contact that the application is given is the address that it has used.</para>
/// </summary>
/// <param name="connection">The connection, after the application's ASSOCIATE.</param>
/// <param name="system">This actor system.</param>
/// <param name="service">The path of the only service.</param>
/// <param name="serve">Starts a request to the service, with the function that replies. The next one waits for the task.</param>
internal sealed class ApplicationAssociation(
    DirectConnection connection, ExtendedActorSystem system, string service, Func<SerializedMessage, Action<object>, Task> serve)
{
    /// <summary>The manifests of the receptionist's protocol.</summary>
    private const string Contacts = "A", GetContacts = "B", Heartbeat = "C", HeartbeatReply = "D", Send = "C";

    private const string Identify = "ID", Identity = "AID";
    private const int ContactPoint = 1, MessageId = 1, IdentityPath = 2, SendPath = 1, SendPayload = 3;

    private readonly Queue<ByteString> _frames = [];
    private readonly string _receptionist =
        $"/system/{system.Settings.Config.GetString("akka.cluster.client.receptionist.name", "receptionist")}";

    /// <summary>Serves the application until either side closes the connection. Returns why it ended.</summary>
    public Task<string> Run()
    {
        connection.Send(ApplicationFrames.Handshake(system.Provider.DefaultAddress, AddressUidExtension.Uid(system)).Span);
        return connection.Read(Take, HandleFrames);
    }

    private void Take(ArraySegment<byte> frame)
    {
        _frames.Enqueue(ByteString.CopyFrom(frame.AsSpan()));
        ArrayPool<byte>.Shared.Return(frame.Array!);
    }

    private async ValueTask HandleFrames()
    {
        while (_frames.TryDequeue(out var frame))
        {
            if (ApplicationFrames.IsHeartbeat(frame)) connection.Send(ApplicationFrames.Heartbeat.Span);
            else if (ApplicationFrames.Disassociates(frame)) connection.End();
            else if (ApplicationFrames.Read(frame) is { } envelope) await Handle(envelope).ConfigureAwait(false);
        }
    }

    private Task Handle(ApplicationFrames.Envelope envelope)
    {
        var (address, target, message, sender) = envelope;
        if (target == service) return serve(message, Reply);
        if (target != _receptionist) return Task.CompletedTask;
        switch (message.Serializer, message.Manifest)
        {
            case (ClusterClient, GetContacts):
                Answer(new(ClusterClient, Contacts, Message(output => Write(output, ContactPoint, address + target))));
                break;
            case (ClusterClient, Heartbeat):
                Answer(new(ClusterClient, HeartbeatReply, ByteString.Empty));
                break;
            case (Miscellaneous, Identify):
                Answer(new(Miscellaneous, Identity, Message(output =>
                {
                    // Akka.NET requires the field, and reads an empty one as null.
                    Write(output, MessageId, Field(message.Content, MessageId) as ByteString ?? ByteString.Empty);
                    Write(output, IdentityPath, address + target);
                })));
                break;
            case (PublishSubscribe, Send) when (Field(message.Content, SendPath) as ByteString)?.ToStringUtf8() == service
                && SerializedMessage.Read(Field(message.Content, SendPayload)) is { } request:
                return serve(request, Reply);
            case (PublishSubscribe, _):
                Reply(new Status.Failure(new InvalidOperationException(
                    $"An application can use only ClusterClient.Send, with the path {service}. Nothing was done.")));
                break;
        }
        return Task.CompletedTask;

        void Answer(SerializedMessage reply)
        {
            if (sender is not null) connection.Send(ApplicationFrames.To(sender, reply).Span);
        }

        void Reply(object reply)
        {
            try
            {
                var serializer = system.Serialization.FindSerializerFor(reply);
                Answer(new(
                    serializer.Identifier, Serialization.ManifestFor(serializer, reply),
                    UnsafeByteOperations.UnsafeWrap(serializer.ToBinary(reply))));
            }
            catch (Exception failure)
            {
                // This runs in the actor that replies, whose failure would affect the requests of other clients.
                connection.Fail(failure);
            }
        }
    }
}

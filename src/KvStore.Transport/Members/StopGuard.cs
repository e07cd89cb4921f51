using Akka.Actor;
using Akka.Util;
using Google.Protobuf;
using KvStore.Transport.Applications;
using static KvStore.Transport.ProtobufFields;

namespace KvStore.Transport.Members;

/// <summary>
/// Keeps other actor systems from stopping, suspending or restarting the actors that a node needs: its own, the guardians, and
/// the system actors outside Cluster Sharding. No peer has a reason to, so the rule needs no identities. Pure.
/// <para>Invariants:
/// 1. A message that can reach only the application's actors passes unchanged.
/// 2. A refused message keeps its sequence number. A gap would hold back all later system messages of that peer.</para>
/// </summary>
internal static class StopGuard
{
    private const int Payload = 1, Ack = 1, Envelope = 2, Recipient = 1, Path = 1, Content = 2, Sequence = 5;
    private const int Selected = 1, Pattern = 2, Kind = 1, Matcher = 2, SystemMessages = 22;
    private const ulong Parent = 1;

    private static readonly SerializedMessage Refusal = new(SerializedMessage.Primitives, "S", ByteString.CopyFromUtf8(
        "Another actor system tried to stop an actor that KvStore needs. Nothing was stopped. Stop a node in its own process."));

    /// <summary>Returns an inbound frame of Akka.Remote, or a dead letter in its place.</summary>
    public static ByteString Filter(ByteString frame, Address self)
    {
        try
        {
            return Field(frame, Payload) is ByteString payload && Field(payload, Envelope) is ByteString envelope
                && StopsNode(envelope)
                    ? DeadLetter(payload, envelope, self)
                    : frame;
        }
        catch (InvalidProtocolBufferException)
        {
            // Akka.Remote reports it.
            return frame;
        }
    }

    private static bool StopsNode(ByteString envelope)
    {
        var message = SerializedMessage.Read(Field(envelope, Content));
        var selections = new List<ByteString>();
        while (message?.Serializer == SerializedMessage.Selections)
        {
            selections.Add(message.Content);
            message = SerializedMessage.Read(Field(message.Content, Selected));
        }
        if (message is null || !StopsActor(message) || Field(envelope, Recipient) is not ByteString recipient) return false;
        var path = new List<string>();
        var steps = selections.SelectMany(selection => All(selection, Pattern)).OfType<ByteString>()
            .Select(step => Field(step, Kind) is Parent ? ".." : TextOf(step, Matcher));
        foreach (var name in PublicActorPaths.PathOf(TextOf(recipient, Path)).Split('/').Concat(steps))
        {
            if (name is not ("" or "..")) path.Add(name.Split('#')[0]);
            else if (name == ".." && path.Count > 0) path.RemoveAt(path.Count - 1);
        }
        return IsNeeded(path);
    }

    private static bool StopsActor(SerializedMessage message) => message.Serializer switch
    {
        // PoisonPill, Kill and IntentionalRestart.
        SerializedMessage.Miscellaneous => message.Manifest is "PP" or "K" or "IR",
        // A remotely deployed actor sends Supervise and Failed to its parent, which may be a guardian.
        SystemMessages => message.Manifest.Split(',')[0].Split('.')[^1]
            is not ("Watch" or "Unwatch" or "DeathWatchNotification" or "Supervise" or "Failed"),
        _ => false,
    };

    /// <param name="path">The names of a path, which may contain wildcards.</param>
    private static bool IsNeeded(List<string> path) => path is not [var guardian, var name, ..]
        || ("user".Like(guardian) && ("kv".Like(name) || "kv-security".Like(name)))
        || ("system".Like(guardian) && name != "sharding");

    private static string TextOf(ByteString message, int field) => (Field(message, field) as ByteString)?.ToStringUtf8() ?? "";

    private static ByteString DeadLetter(ByteString payload, ByteString envelope, Address self) => Message(frame =>
        Write(frame, Payload, Message(container =>
        {
            if (Field(payload, Ack) is ByteString ack) Write(container, Ack, ack);
            Write(container, Envelope, Message(letter =>
            {
                Write(letter, Recipient, Message(actor => Write(actor, Path, $"{self}/deadLetters")));
                Write(letter, Content, Refusal.Encode());
                WriteFixed(letter, Sequence, Field(envelope, Sequence) as ulong? ?? 0);
            }));
        })));
}

using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.PubSub;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.PubSub;

/// <summary>
/// Decides which channels and messages an account sees. A keyspace notification names a key, so it also needs the right to read
/// that key. Thread-safe.
/// </summary>
/// <param name="spaces">Tells which buckets exist, and which one is database 0 in the names of channels.</param>
internal sealed class ChannelRights(KeySpaces spaces)
{
    private static ReadOnlySpan<byte> Keyspace => "__keyspace@"u8;

    private static ReadOnlySpan<byte> Keyevent => "__keyevent@"u8;

    public static bool MaySubscribe(Rights rights, Topic topic) => rights.Allows(
        topic.Kind == TopicKind.Pattern ? Access.ToChannels(topic.Name.Span) : Access.ToChannel(Role.Read, topic.Name.Span));

    /// <summary>Whether an account may learn that a topic has subscribers.</summary>
    public bool MaySee(Rights rights, Topic topic) =>
        MaySubscribe(rights, topic) && (!topic.Name.Span.StartsWith(Keyspace) || MayReadKey(rights, topic.Name.Span, default));

    public bool MayReceive(Rights rights, Publication message)
    {
        var channel = message.Channel.Name.Span;
        var namesKey = channel.StartsWith(Keyspace) || channel.StartsWith(Keyevent);
        return rights.Allows(Access.ToChannel(Role.Read, channel))
            && (!namesKey || MayReadKey(rights, channel, message.Payload.Span));
    }

    private bool MayReadKey(Rights rights, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> payload)
    {
        if (rights is { Buckets.IsAll: true, Keys.IsAll: true }) return true;
        // A bucket's name has no colon.
        var rest = channel[Keyspace.Length..];
        var end = rest.IndexOf("__:"u8);
        if (end < 0 || !BucketName.TryCreate(Encoding.Latin1.GetString(rest[..end]), out var named, out _)) return false;
        var key = channel.StartsWith(Keyspace) ? rest[(end + 3)..] : payload;
        var mayReadNamed = rights.Allows(Access.ToKey(Role.Read, named, key));
        if (!ArgumentParser.TryInteger(rest[..end].ToArray(), out var number) || number >= Databases.Count) return mayReadNamed;
        var database = number == 0 ? spaces.Gateway.Announcements.Events.FirstBucket : Databases.NameOf((int)number);
        // A bucket whose name is a number shares its channels with that database.
        return rights.Allows(Access.ToKey(Role.Read, database, key)) && (mayReadNamed || spaces.Ring.Buckets.Find(named) is null);
    }
}

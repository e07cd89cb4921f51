using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Wire;
using static KvStore.Wire.BatchProtocol;

namespace KvStore.Node.Links;

/// <summary>Fits replies to the limits of a link, and checks those that it receives. Pure.</summary>
internal static class LinkReplies
{
    /// <summary>A reply of this size is sent even if the link is full, because a refusal would save little.</summary>
    private const int SmallBytes = 256;

    /// <summary>Whether the replies are too large to share a message. A large value must not delay or fail the others.</summary>
    public static bool MustSplit(EntryReplies message) =>
        message.Replies.Length > 1 && StateBytesOf(message) > MessageBodies.MaxBuffered;

    /// <summary>Returns the size of the states in a replica's reply to reads, and 0 for any other message.</summary>
    public static long StateBytesOf(object? message)
    {
        if (message is ReplicaProtocol.ReplicaRead read) return SiblingSetCodec.MaxSize(read.Answer.Set);
        if (message is not EntryReplies entries) return 0;
        var bytes = 0L;
        foreach (var (_, reply, stored) in entries.Replies)
            bytes += reply is ReplicaProtocol.ReplicaRead one ? SiblingSetCodec.MaxSize(one.Answer.Set) : stored.Length;
        return bytes;
    }

    /// <summary>
    /// Returns what a full link sends for a reply of the given size. The outcome of a write is never replaced by a refusal, which
    /// would tell the peer that nothing was stored.
    /// </summary>
    public static IWireMessage ForFullLink(IWireMessage reply, int bytes, NodeId self)
    {
        if (bytes <= SmallBytes) return reply;
        var busy = new ReplicaProtocol.ReplicaRefused(self, Refusal.Busy, RingEpoch.None);
        return reply switch
        {
            ClientProtocol.PutDone or ClientProtocol.BadRequest => reply,
            ClientProtocol.CommandDone command =>
                new ClientProtocol.CommandDone(command.Request, RequestResult.Unknown, CommandFailure.Unreachable, default),
            ClientProtocol.StrongKeyDone strong =>
                strong with { Outcome = new StrongOutcome.Unknown(StrongFailure.NoMajority) },
            ClientProtocol.GetDone get => new ClientProtocol.Busy(get.Request),
            EntryReplies entries => entries with
            {
                Replies = Array.ConvertAll(
                    entries.Replies,
                    one => one.Message is null or ReplicaProtocol.ReplicaRead ? new EntryReply(one.Index, busy) : one),
            },
            _ => busy,
        };
    }

    /// <summary>Returns the highest index of an entry that the replies name.</summary>
    public static int LastIndexOf(EntryReplies message)
    {
        var last = -1;
        foreach (var reply in message.Replies) last = Math.Max(last, reply.Index);
        return last;
    }
}

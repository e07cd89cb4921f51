using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// Limits the large states that wait in the mailbox of one link. A node that was frozen finds many reads when it resumes, and
/// its replicas copy a value for each before the link can refuse any. Thread-safe.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="maxBytes">The limit of the link's own queue, which would refuse further replies anyway.</param>
/// <param name="counters">Counts the refusals.</param>
internal sealed class ReplyBacklog(NodeId self, long maxBytes, LinkCounters counters)
{
    private long _bytes;

    /// <summary>Counts a reply until the link has taken it. Replaces it with a refusal if it does not fit.</summary>
    /// <returns>The bytes to <see cref="Release"/>.</returns>
    public int Admit(ref IWireMessage reply)
    {
        var bytes = (int)LinkReplies.StateBytesOf(reply);
        if (bytes <= MessageBodies.MaxBuffered) return 0;
        var total = Interlocked.Add(ref _bytes, bytes);
        var isAlone = total == bytes;
        if (total <= maxBytes || isAlone) return bytes;
        Release(bytes);
        counters.OnRefused(reply is BatchProtocol.EntryReplies entries ? entries.Replies.Length : 1);
        reply = LinkReplies.ForFullLink(reply, bytes, self);
        return 0;
    }

    public void Release(int bytes) => Interlocked.Add(ref _bytes, -bytes);
}

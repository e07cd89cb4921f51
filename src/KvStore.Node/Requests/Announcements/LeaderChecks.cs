using Akka.Actor;
using KvStore.Client.Connection;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Membership;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Announcements;

/// <summary>
/// The reads in flight that ask leaders what has expired, because a leader's time decides that. Owned by the
/// <see cref="AnnouncementsActor"/>, which receives the replies.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="coordinator">Returns the node's coordinator.</param>
/// <param name="self">The actor.</param>
/// <param name="onReply">Gets each check's reply, or null if there is none. A check that is rejected gets no call.</param>
internal sealed class LeaderChecks<TCheck>(
    ClusterContext node, Func<IActorRef?> coordinator, IActorRef self, Action<TCheck, Reply?> onReply)
{
    private const int MaxChecks = 128;

    /// <summary>In milliseconds.</summary>
    private const long Timeout = 5000;

    private readonly Dictionary<RequestId, (TCheck Check, long SentAt)> _checks = [];
    private readonly ulong _session = ClientActor.NewSession(node.Disk.ActorSystem);
    private ulong _lastRequest;

    public bool HasRoom => _checks.Count < MaxChecks;

    /// <summary>Whether this node is the key's first reachable primary, which announces its expiries.</summary>
    public bool IsFirstPrimaryOf(BucketKey key)
    {
        var ring = node.Ring.Value!;
        return ring.Buckets.Find(key.Bucket) is { } bucket
            && ring.PreferenceList(key, bucket.Quorum.N).ServingCandidates.FirstOrDefault(node.IsReachable) == node.Self.Id;
    }

    public void Start(TCheck check, BucketKey key, Invocation read)
    {
        var id = new RequestId(_session, ++_lastRequest);
        _checks[id] = (check, node.Clock.Now);
        var request = new ClientProtocol.RunCommand(id, key, InvocationCodec.Encode(read), TimeSpan.FromMilliseconds(Timeout));
        coordinator()?.Tell(request with { IsInspection = true }, self);
    }

    public void OnTick()
    {
        var now = node.Clock.Now;
        foreach (var (id, _) in _checks.Where(check => Math.Abs(now - check.Value.SentAt) > Timeout).ToList())
            End(id, reply: null);
    }

    /// <summary>Ignores every message that is no reply to one of its checks.</summary>
    public void OnMessage(object message)
    {
        switch (message)
        {
            case ClientProtocol.CommandDone done when _checks.ContainsKey(done.Request):
                var isDone = done.Result == RequestResult.Done;
                End(done.Request, isDone && ReplyCodec.TryRead(done.Answer, out var reply) ? reply : null);
                break;
            case ClientProtocol.Busy busy: End(busy.Request, reply: null); break;
            case ClientProtocol.BadRequest bad: _checks.Remove(bad.Request); break;
        }
    }

    private void End(RequestId id, Reply? reply)
    {
        if (_checks.Remove(id, out var ended)) onReply(ended.Check, reply);
    }
}

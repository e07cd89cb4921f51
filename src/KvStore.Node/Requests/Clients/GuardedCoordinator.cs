using Akka.Actor;
using Akka.Remote;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Node.Coordination;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Clients;

/// <summary>
/// The coordinator as one client may use it. It applies the <see cref="ClientRules"/> to requests and replies, separates the
/// account's request ids from those of others, and audits bucket changes. Thread-safe.
/// <para>An admin's request ids are not changed. It may see every reply, and its retries must also be recognized by the nodes of
/// earlier releases.</para>
/// </summary>
internal sealed class GuardedCoordinator(IActorRef coordinator, Login login, Caller caller, AuditLog audit) : MinimalActorRef
{
    public const string Revoked = "The login of this connection has been revoked. Nothing was changed. Log in again.";

    /// <summary>A client has a few sessions: for commands, for other requests, and for watches.</summary>
    private const int MaxSessions = 16;

    private readonly Dictionary<ulong, ulong> _sessions = [];

    public Login Login => login;

    public override ActorPath Path => coordinator.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is not IWireMessage request) return;
        // The reply is filtered by these rights. A revocation meanwhile must not make a page look empty.
        var rights = login.Rights;
        var isAdmin = rights.Role == Role.Admin;
        if (login != Login.Node && ClientRules.Refusal(login, ref request) is { } refusal) Refuse(request, refusal, sender);
        // The coordinator would filter a request with a remote sender again.
        else if (isAdmin && request is not ChangeBucket && sender is not RemoteActorRef) coordinator.Tell(request, sender);
        else coordinator.Tell(isAdmin ? request : WithOwnIds(request), new ReplyAddress(this, request, sender, rights));
    }

    private static IWireMessage WithId(IWireMessage reply, RequestId id) => reply switch
    {
        PutDone put => put with { Request = id },
        CommandDone command => command with { Request = id },
        StrongKeyDone register => register with { Request = id },
        Busy => new Busy(id),
        BadRequest bad => bad with { Request = id },
        _ => reply,
    };

    private void Refuse(IWireMessage request, string refusal, IActorRef client)
    {
        RequestCounters.OnRefused("denied");
        if (request is ChangeBucket change) _ = Audit(change, AuditOutcome.Denied);
        if (ClientFilter.IdOf(request) is not { } id) return;
        // The client may have a new password, with which the request succeeds on its next connection.
        client.Tell(login.Rights == Rights.None ? BadRequest.Temporary(id, Revoked) : new BadRequest(id, refusal), coordinator);
    }

    /// <summary>Replaces the ids that a node remembers.</summary>
    private IWireMessage WithOwnIds(IWireMessage request) => request switch
    {
        Put put => put with { Request = Own(put.Request) },
        RunCommand run => run with { Request = Own(run.Request) },
        StrongKeyRequest strong => strong with { Request = Own(strong.Request) },
        AnnouncementProtocol.Watch watch => watch with { Id = Own(watch.Id) },
        _ => request,
    };

    private RequestId Own(RequestId id)
    {
        lock (_sessions)
        {
            if (!_sessions.TryGetValue(id.Session, out var session))
            {
                if (_sessions.Count == MaxSessions) _sessions.Clear();
                _sessions[id.Session] = session = AccountSession.Of(login.Account, id.Session);
            }
            return id with { Session = session };
        }
    }

    private Task Audit(ChangeBucket request, AuditOutcome outcome) => audit.Record(
        caller, login, $"bucket {request.Change.GetType().Name.ToLowerInvariant()}", request.Change.Name.Value, outcome);

    private async Task ReplyAfterAudit(ChangeBucket request, BucketChanged reply, IActorRef client)
    {
        await Audit(request, reply.Outcome switch
        {
            BucketOutcome.Done => AuditOutcome.Done,
            BucketOutcome.Refused => AuditOutcome.Refused,
            _ => AuditOutcome.Unknown,
        });
        client.Tell(reply, coordinator);
    }

    /// <summary>The sender of one request. It keeps no written value, because links hold it until a peer replies.</summary>
    private sealed class ReplyAddress(GuardedCoordinator guard, IWireMessage request, IActorRef client, Rights rights)
        : MinimalActorRef
    {
        private readonly RequestId _id = ClientFilter.IdOf(request) ?? RequestId.None;
        private readonly IWireMessage? _query = request is ILeaderRequest ? null : request;

        public override ActorPath Path => guard.Path / "client";

        public override IActorRefProvider Provider => guard.Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is not IWireMessage reply) return;
            if (rights.Role != Role.Admin)
                reply = _query is null ? WithId(reply, _id) : ClientRules.Visible(rights, _query, reply);
            if (_query is ChangeBucket change && reply is BucketChanged done) _ = guard.ReplyAfterAudit(change, done, client);
            else client.Tell(reply, sender);
        }
    }
}

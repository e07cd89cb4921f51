using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Node.Calls;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Clients;

/// <summary>
/// Limits what one client may do and see. It applies the <see cref="ClientRules"/> to requests and replies, separates the
/// account's request ids from those of others, and audits bucket changes. Thread-safe.
/// <para>An admin's request ids are not changed. It may see every reply, and its retries must also be recognized by the nodes of
/// earlier releases.</para>
/// </summary>
internal sealed class ClientGuard(Login login, Caller caller, AuditLog audit)
{
    public const string Revoked = "The login of this connection has been revoked. Nothing was changed. Log in again.";

    /// <summary>A client has a few sessions: for commands, for other requests, and for watches.</summary>
    private const int MaxSessions = 16;

    private readonly Dictionary<ulong, ulong> _sessions = [];

    public Login Login => login;

    public Caller Caller => caller;

    /// <summary>Returns the request as it may run, or null after it has refused it.</summary>
    public IWireMessage? Authorize(IWireMessage request, ClientReply replyTo)
    {
        // The reply is filtered by these rights. A revocation meanwhile must not make a page look empty.
        var rights = login.Rights;
        var refusal = login == Login.Node ? null : ClientRules.Refusal(login, ref request);
        if (refusal is not null)
        {
            Refuse(request, refusal, replyTo);
            return null;
        }
        var isAdmin = rights.Role == Role.Admin;
        if (!isAdmin || request is ChangeBucket) replyTo.Filter = new ReplyFilter(this, request, rights);
        return isAdmin ? request : WithOwnIds(request);
    }

    private static IWireMessage WithId(IWireMessage reply, RequestId id) => reply switch
    {
        PutDone put => put with { Request = id },
        CommandDone command => command with { Request = id },
        StrongKeyDone strong => strong with { Request = id },
        Busy => new Busy(id),
        BadRequest bad => bad with { Request = id },
        _ => reply,
    };

    private void Refuse(IWireMessage request, string refusal, ClientReply replyTo)
    {
        RequestCounters.OnRefused("denied");
        if (request is ChangeBucket change) _ = Audit(change, AuditOutcome.Denied);
        if (ClientFilter.IdOf(request) is not { } id) return;
        // The client may have a new password, with which the request succeeds on its next connection.
        replyTo.Finish(login.Rights == Rights.None ? BadRequest.Temporary(id, Revoked) : new BadRequest(id, refusal));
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

    private async Task ReplyAfterAudit(ChangeBucket request, BucketChanged reply, ClientReply replyTo)
    {
        await Audit(request, reply.Outcome switch
        {
            BucketOutcome.Done => AuditOutcome.Done,
            BucketOutcome.Refused => AuditOutcome.Refused,
            _ => AuditOutcome.Unknown,
        });
        replyTo.Finish(reply);
    }

    /// <summary>Prepares the reply to one request for its client. It keeps no written value.</summary>
    internal sealed class ReplyFilter(ClientGuard guard, IWireMessage request, Rights rights)
    {
        private readonly RequestId _id = ClientFilter.IdOf(request) ?? RequestId.None;
        private readonly IWireMessage? _query = request is ILeaderRequest ? null : request;

        public void Pass(IWireMessage reply, ClientReply replyTo)
        {
            if (rights.Role != Role.Admin)
                reply = _query is null ? WithId(reply, _id) : ClientRules.Visible(rights, _query, reply);
            if (_query is ChangeBucket change && reply is BucketChanged done) _ = guard.ReplyAfterAudit(change, done, replyTo);
            else replyTo.Finish(reply);
        }
    }
}

using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Http.Api;

/// <summary>
/// The login of one request. It closes the connection if the request loses its right while it runs, as a download or a slow
/// upload can. Owner: <see cref="AccessMiddleware"/>. Thread-safe.
/// <para>Invariant: it never touches the connection after <see cref="Dispose"/>, when that may serve another request.</para>
/// </summary>
internal sealed class RequestAccess : IDisposable
{
    private readonly Lock _gate = new();
    private readonly HttpContext _context;
    private readonly RouteRule _rule;
    private readonly string? _namedAccount;
    private readonly CancellationTokenRegistration _revoked;
    private readonly IDisposable _watch;
    private BucketKey? _key;
    private bool _isReleased;

    public RequestAccess(HttpContext context, Login login, RouteRule rule)
    {
        _context = context;
        Login = login;
        _rule = rule;
        _namedAccount = rule.AllowsOwner ? context.Request.RouteValues[RouteRule.AccountValue] as string : null;
        var check = Check;
        _watch = login.WatchRights(check);
        _revoked = login.Revoked.Register(check, useSynchronizationContext: false);
    }

    public Login Login { get; }

    /// <summary>What the audit log records of the request's body. It must not contain a secret.</summary>
    public string Detail { get; set; } = "";

    /// <summary>The error message if the login may not make this request now; otherwise null.</summary>
    public string? Refusal => _rule.Refusal(Login, _namedAccount)
        ?? (_key is { } key ? Login.Refusal(Access.ToKey(_rule.Role!.Value, key).As(_rule.Command)) : null);

    public static RequestAccess Of(HttpRequest request) => request.HttpContext.Features.GetRequiredFeature<RequestAccess>();

    /// <summary>Checks a bucket. Call it before the bucket is looked up, so that a refusal hides whether it exists.</summary>
    public Problem? Use(BucketName bucket) => Problem.Denied(Login.Refusal(Access.InBucket(_rule.Role!.Value, bucket)));

    /// <summary>Checks the request's key, now and for as long as the request runs.</summary>
    public Problem? Use(BucketKey key)
    {
        lock (_gate)
        {
            if (Problem.Denied(Login.Refusal(Access.ToKey(_rule.Role!.Value, key).As(_rule.Command))) is { } denied)
                return denied;
            _key = key;
            return null;
        }
    }

    /// <summary>Lets the request finish whatever happens to its login, for a change that may revoke that very login.</summary>
    public void Release()
    {
        lock (_gate) _isReleased = true;
    }

    public void Dispose()
    {
        Release();
        _revoked.Unregister();
        _watch.Dispose();
    }

    private void Check()
    {
        lock (_gate)
        {
            if (!_isReleased && Refusal is not null) _context.Abort();
        }
    }
}
